(index || ' ' || priority::text || ' ' || kind)
