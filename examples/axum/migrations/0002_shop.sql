-- The shop sells one article.
CREATE TABLE stock (pieces bigint NOT NULL);
INSERT INTO stock VALUES (1000000);

CREATE TABLE orders (
  id bigint PRIMARY KEY,
  pieces int NOT NULL CHECK (pieces > 0),
  -- NULL until the bank has answered.
  is_paid boolean
);

-- These have no unique key, so an effect that happens twice would show.
CREATE TABLE reservations (order_id bigint NOT NULL REFERENCES orders);
CREATE TABLE parcels (order_id bigint NOT NULL REFERENCES orders);
CREATE TABLE screenings (order_id bigint NOT NULL REFERENCES orders);
CREATE TABLE invoices (order_id bigint NOT NULL REFERENCES orders);
