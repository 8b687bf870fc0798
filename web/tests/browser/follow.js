// Follows every link of the site, and shows each page in this one, because that is faster than a real visit. Returns what is
// wrong with the pages, how many there are, and how many forms they have that change something.

return (async () => {
    const faults = [], known = new Set(), open = [location.href];
    let forms = 0, pages = 0;
    while (open.length > 0) {
        const address = open.pop();
        pages += 1;
        const answer = await fetch(address);
        const page = new DOMParser().parseFromString(await answer.text(), "text/html");
        const expect = (fine, fault) => fine || faults.push(`${address}: ${fault}`);
        expect(answer.status === 200, `its status is ${answer.status}`);
        expect(page.title.endsWith("– venturi"), `its title is ${page.title}`);
        expect(page.scripts.length === 1 && page.images.length === 0, "a text became an element");

        // Its links are relative to its address.
        history.replaceState(null, "", address);
        document.body.replaceWith(page.body);
        const all = selector => [...document.querySelectorAll(selector)];
        const width = document.documentElement.scrollWidth;
        expect(width <= innerWidth, `it is ${width} px wide`);
        expect(all("h1").length === 1, "it has not one h1");
        for (const field of all("input:not([type=hidden]), select, textarea")) {
            expect(field.labels.length > 0, `${field.name} has no label`);
        }
        expect(all("table").every(table => table.querySelector("thead th[scope=col]")), "a table has no headers");
        expect(all("a, button").every(element => element.textContent.trim()), "a link or a button has no text");

        forms += all("form[method=post]").length;
        for (const { href } of all("a[href]")) {
            if (shapes(href).some(shape => !known.has(shape))) {
                shapes(href).forEach(shape => known.add(shape));
                open.push(href);
            }
        }
    }
    return { faults, pages, forms };
})();

// Links that differ only in a name or a number lead to the same page with other jobs. Each state and each set of filters is
// visited, but not each pair of them: the tabs make hundreds, and Chromium throttles a page that changes its address so often.
function shapes(address) {
    const { pathname, searchParams } = new URL(address);
    const states = ["status", "state"];
    const filters = [...searchParams.keys()].filter(name => !states.includes(name));
    const page = [pathname, searchParams.get("what")];
    return [[...page, ...states.map(name => searchParams.get(name))], [...page, filters]].map(it => JSON.stringify(it));
}
