// Uses the pages of `fabkube ui` in Chromium. tests/it/ui.rs serves them, and reads the orders for its peer from stdout.
"use strict";

const assert = require("node:assert/strict");
const { execSync } = require("node:child_process");
const http = require("node:http");
const axe = require("axe-core");
const { chromium } = require("playwright-core");

const { SMALL, LARGE, CONFLICT, FABKUBE_SCREENSHOTS } = process.env;
const origin = new URL(SMALL).origin;
const channel = "/channels/mychannel";

const sees = (page, text) => page.locator("main").getByText(text).first().waitFor();
const follow = (page, name) => page.locator("main").getByRole("link", { name }).first().click();

async function search(page, text) {
  await page.getByRole("searchbox", { name: "Search" }).fill(text);
  await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
}

// Lets the peer of the large network commit blocks, and waits until the open page has fetched an update.
async function addBlocks(page, count) {
  const fetched = page.waitForResponse((response) => response.url().startsWith(page.url()));
  for (let block = 0; block < count; block++) console.log("add a key");
  await (await fetched).finished();
}

// Opens a page, and waits until it has the updates that the server announces at first.
async function visit(page, path) {
  await page.goto(page.root + path);
  await page.waitForTimeout(1500);
}

async function open(browser, url, options = {}) {
  const page = await (await browser.newContext(options)).newPage();
  page.on("pageerror", assert.fail);
  page.on("console", (message) => assert.doesNotMatch(message.text(), /Content Security Policy/));
  // Like the file that `fabkube ui` opens, this comes from another site.
  await page.goto(`data:text/html,<meta http-equiv="refresh" content="0; url=${url}">`);
  await sees(page, "Newest transactions");
  page.root = page.url().slice(0, -1);
  return page;
}

const tests = {
  async "a request needs the token and the right host"(browser) {
    const stranger = await browser.newPage();
    for (const path of ["/", "/events", "/style.css", "/?token=0"]) {
      assert.equal((await stranger.goto(origin + path)).status(), 403);
    }
    const foreign = await new Promise((done) => http.get(SMALL, { headers: { host: "example.com" } }, done));
    assert.equal(foreign.resume().statusCode, 403);

    const page = await open(browser, SMALL);
    assert.equal((await stranger.goto(page.url())).status(), 403);
    const [cookie] = await page.context().cookies();
    assert.deepEqual([cookie.httpOnly, cookie.sameSite], [true, "Strict"]);
  },

  async "another port gets no cookie"(browser) {
    const page = await open(browser, SMALL);
    const other = http.createServer((request, response) => response.end(`cookie: ${request.headers.cookie}`)).unref();
    await new Promise((done) => other.listen(0, "127.0.0.1", done));
    const answer = await page.goto(`http://127.0.0.1:${other.address().port}/`);
    assert.equal(await answer.text(), "cookie: undefined");
  },

  async "links lead from a conflict to its winner and its key, without the script"(browser) {
    const page = await open(browser, SMALL, { javaScriptEnabled: false });
    await follow(page, "Only invalid ones");
    await follow(page, CONFLICT.slice(0, 12));
    await sees(page, "another transaction changed that key");
    await page.locator(".notice .id").click();
    assert.deepEqual(await page.locator(".write pre").allTextContents(), ["Eve", "first"]);
    await follow(page, "boat");
    await sees(page, "Deleted");
  },

  async "the search finds each kind of thing"(browser) {
    const page = await open(browser, SMALL);
    for (const [text, heading] of [
      [CONFLICT, "Read conflict"],
      [CONFLICT.slice(0, 8), "Read conflict"],
      [CONFLICT.toUpperCase(), "Read conflict"],
      [CONFLICT.slice(0, 8).toUpperCase(), "Read conflict"],
      ["7", "Block 7"],
      ["7.0", "Transaction"],
      ["org2-peer1", "Node org2-peer1"],
      ["peer1.org2.example.com", "Node org2-peer1"],
      ["deals", "Chaincode store"],
      ["gone", "Key gone"],
      ["color / blue / car", "Key color / blue / car"],
      ["offer", "Key brief sha256:"],
      ["box", "Search for box"],
    ]) {
      await search(page, text);
      assert.ok((await page.locator("h1").innerText()).includes(heading), text);
    }
    for (const text of ["submarine", "7.9", "999.0"]) {
      await search(page, text);
      await sees(page, "Nothing matches");
    }

    await search(page, "auditor");
    assert.match(await page.locator("tr:target").innerText(), /auditor@example.com/);
    await search(page, "Org2");
    await sees(page, "org2-peer1");
    await sees(page, "organization");
    await search(page, "org2msp");
    assert.match(await page.locator(":target h3").innerText(), /Org2MSP/);
  },

  async "the list of invalid transactions links to the key of a conflict"(browser) {
    const page = await open(browser, SMALL);
    await follow(page, "Only invalid ones");
    await page.getByRole("row", { name: CONFLICT.slice(0, 12) }).getByRole("link", { name: "boat" }).click();
    await sees(page, "newest first");
  },

  async "the filter finds a deleted key, which has a history"(browser) {
    const page = await open(browser, SMALL);
    await page.goto(`${page.root}${channel}/state?chaincode=store&prefix=gone`);
    await page.getByRole("row", { name: "Deleted" }).getByRole("link", { name: "gone" }).click();
    await sees(page, "newest first");
    assert.match(await page.locator(".write").first().innerText(), /Deleted/);
  },

  async "the filter shows public and private keys apart, and unknown names are not found"(browser) {
    const page = await open(browser, SMALL);
    await page.goto(`${page.root}${channel}/state?chaincode=store&after=d`);
    await sees(page, "photo");
    assert.equal(await page.locator("td .tag").count(), 0);
    await page.getByLabel("Collection").selectOption("deals");
    await page.getByRole("button", { name: "Filter" }).click();
    await page.locator("td .tag").first().waitFor();
    assert.equal(await page.getByText("photo").count(), 0);

    assert.equal((await page.goto(`${page.root}${channel}/state?chaincode=stor`)).status(), 404);
    await sees(page, "has no chaincode stor");
  },

  async "an approval and its commit are shown in words"(browser) {
    const page = await open(browser, SMALL);
    const headings = [];
    for (let block = 1; block < 7; block++) {
      await page.goto(`${page.root}${channel}/blocks/${block}/0`);
      if (await page.locator("main > pre", { hasText: '- name: "deals"' }).count()) headings.push(await page.locator("h2").first().innerText());
    }
    assert.deepEqual([...new Set(headings)], ["Approval of store as sequence 1", "Commit of store as sequence 1"]);
  },

  async "an unhealthy network names its failing node and the remedy"(browser) {
    const page = await open(browser, LARGE);
    for (const text of ["Not healthy", "102 of 103 nodes are ready", "Its blocks are damaged", "fabkube repair"]) await sees(page, text);
    await page.locator(".node.bad").click();
    await sees(page, "Its blocks are damaged");
    assert.match(await page.locator("h1").innerText(), /org3-peer7/);
  },

  async "escapes are decoded, and keys that differ in spaces look different"(browser) {
    const page = await open(browser, LARGE);
    await page.goto(`${page.root}${channel}/state?chaincode=store&prefix=odd`);
    assert.deepEqual(await page.locator("td .key").allInnerTexts(), ["odd  a", "odd a", '"odd a "']);
    await sees(page, "Tom & Jerry");
    await page.locator("td .key").nth(1).click();
    await sees(page, '"title": "Tom & Jerry"');

    await search(page, "می\u200cخواهم");
    assert.equal(await page.locator("h1").innerText(), "Key می\u200cخواهم");
    assert.match(await page.locator(".write pre").innerText(), /"👩\u200d💻",\s+"a\\u200db"/);
  },

  async "an update keeps typed text and the focus, and says when a selection pauses it"(browser) {
    const page = await open(browser, LARGE);
    await page.goto(`${page.root}${channel}/state?chaincode=store&prefix=odd`);
    const field = page.getByLabel("Start of the key");
    await field.fill("half");
    await page.getByLabel("Collection").selectOption("deals");
    await field.focus();
    console.log("add a key");
    await sees(page, "odd4");
    await page.keyboard.type(" typed");
    assert.equal(await field.inputValue(), "half typed");
    assert.equal(await page.getByLabel("Collection").inputValue(), "deals");

    await page.getByRole("button", { name: "Filter" }).focus();
    await page.evaluate('getSelection().selectAllChildren(document.querySelector("h1"))');
    console.log("add a key");
    await page.getByText("Updates are paused").waitFor();
    assert.equal(await page.getByText("odd5").count(), 0);
    await page.evaluate("getSelection().removeAllRanges()");
    await sees(page, "odd5");
    await page.getByText("Updates are paused").waitFor({ state: "hidden" });
    assert.equal(await page.evaluate("document.activeElement.innerText"), "Filter");
    assert.equal(await field.inputValue(), "half typed");
  },

  async "a search lists a match that arrives, and keeps typed text"(browser) {
    const page = await open(browser, LARGE);
    await search(page, "late");
    await sees(page, "Nothing matches");
    const field = page.getByRole("searchbox", { name: "Search" });
    await field.fill("half typed");
    console.log("add a key");
    await page.getByRole("link", { name: "late" }).waitFor();
    assert.equal(page.url(), `${page.root}/search?q=late`);
    assert.equal(await field.inputValue(), "half typed");
  },

  async "the row under the pointer or with the focus opens, although blocks have arrived"(browser) {
    const page = await open(browser, LARGE);
    for (const path of ["/", channel, `${channel}/history?chaincode=store&key=busy`]) {
      for (const device of ["mouse", "keyboard"]) {
        await page.mouse.move(0, 0);
        await visit(page, path);
        // New rows would push this one down, and out of the overview's list.
        const link = page.locator(".list :is(td:first-child a, h3 a.id)").nth(5);
        const target = await link.evaluate((row) => row.href);
        await (device === "mouse" ? link.hover() : link.focus());
        for (let round = 0; round < 3; round++) await addBlocks(page, 3);
        await page.getByText("Newer rows are waiting").waitFor();

        const press = device === "mouse" ? page.mouse.down().then(() => page.mouse.up()) : page.keyboard.press("Enter");
        await Promise.all([page.waitForEvent("load"), press]);
        assert.equal(page.url(), target, `${path} by ${device}`);
      }
    }
  },

  async "a held list keeps its place while the content above it grows or shrinks"(browser) {
    // The first window is higher than the page, which therefore cannot scroll.
    for (const height of [3000, 500]) {
      const page = await open(browser, LARGE, { viewport: { width: 1280, height } });
      await visit(page, "/");
      const link = page.locator(".list td a").first();
      await link.hover();
      const { y } = await link.boundingBox();
      for (const replacement of ["<p>One more problem</p>$&", ""]) {
        const edit = (html) => html.replace("<h2>Organizations</h2>", replacement);
        await page.route(page.url(), async (route) => route.fulfill({ body: edit(await (await route.fetch()).text()) }), { times: 1 });
        const before = await page.locator("main").innerText();
        await addBlocks(page, 1);
        await page.waitForFunction((text) => document.querySelector("main").innerText !== text, before);
        assert.ok(Math.abs((await link.boundingBox()).y - y) <= 1);
      }
    }
  },

  async "only the list waits, until the pointer and the focus have left it"(browser) {
    const page = await open(browser, LARGE);
    const notice = page.getByText("Newer rows are waiting");
    const newest = page.locator(".list td a").first();
    await visit(page, channel);
    const block = Number(await newest.innerText());
    await newest.hover();
    await newest.focus();
    assert.ok(await notice.isHidden());
    await addBlocks(page, 1);
    await notice.waitFor();
    assert.equal(Number(await page.locator(".signal").first().innerText()), block + 2);
    await page.mouse.move(0, 0);
    await page.waitForTimeout(1500);
    assert.equal(Number(await newest.innerText()), block);

    await newest.blur();
    await notice.waitFor({ state: "hidden" });
    const fresh = await page.context().newPage();
    await fresh.goto(page.url());
    assert.equal(await page.locator("main").innerText(), await fresh.locator("main").innerText());
    await fresh.close();

    // The next page continues the rows that the user has seen.
    const last = await page.locator(".list td:first-child").last().innerText();
    await page.locator("[rel=next]").focus();
    await addBlocks(page, 2);
    await notice.waitFor();
    await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
    assert.equal(Number(await newest.innerText()), last - 1);
  },

  async "after Back, the filter names what the page shows, and fits a phone"(browser) {
    const page = await open(browser, SMALL, { viewport: { width: 320, height: 640 } });
    await page.goto(`${page.root}${channel}/state?chaincode=store`);
    const collection = page.getByLabel("Collection");
    const width = () => collection.evaluate((select) => select.offsetWidth);
    const shown = await width();
    await collection.evaluate((select) => (select.style.flex = "none"));
    assert.equal(shown, await width());

    await collection.selectOption("deals");
    await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Filter" }).click()]);
    await page.goBack();
    await sees(page, "boat");
    assert.equal(await collection.inputValue(), "");
  },

  async "a chaincode's page has its problems, and private writes are labelled"(browser) {
    const large = await open(browser, LARGE);
    await large.goto(`${large.root}${channel}/state?chaincode=store`);
    await sees(large, "Transactions fail");
    assert.equal(await large.getByText("Its blocks are damaged").count(), 0);

    const page = await open(browser, SMALL);
    await search(page, "price");
    await page.getByRole("row", { name: "prices collection" }).waitFor();
    await follow(page, "deals sha256:");
    await page.locator("main a.id").first().click();
    await sees(page, "send secrets as transient data");
    assert.match(await page.locator(".write h3", { hasText: "deals" }).first().innerText(), /^Private/);
  },

  async "paging shows each block and key once"(browser) {
    const page = await open(browser, SMALL);
    for (const [path, last] of [[channel, /^0$/], [`${channel}/state?chaincode=store&prefix=box`, /^box29$/]]) {
      const names = () => page.locator("table").last().locator("td:first-child").allInnerTexts();
      await page.goto(page.root + path);
      const first = await names();
      await Promise.all([page.waitForEvent("load"), page.locator("[rel=next]").click()]);
      const all = [...first, ...(await names())];
      assert.equal(new Set(all).size, all.length);
      assert.match(all.at(-1), last);
    }
  },

  async "hostile keys and values stay text"(browser) {
    const page = await open(browser, SMALL);
    await page.goto(`${page.root}${channel}/state?chaincode=store`);
    await follow(page, '<img src=x onerror="document.title=1">&\'\\u202e');
    await sees(page, "</pre><script>document.title = 1</script>");
    assert.equal(await page.locator("main img, main script").count(), 0);
  },

  async "an open page shows new blocks, and recovers with its peer"(browser) {
    const page = await open(browser, SMALL);
    assert.equal(await page.getByText("Configuration").count(), 0);
    console.log("add a block");
    await sees(page, "Configuration");

    await page.goto(page.root + channel);
    console.log("go away");
    await sees(page, "Cannot read the ledger");
    console.log("return");
    await sees(page, "By chaincode");
  },

  async "every page is accessible, and fits the window"(browser) {
    const looks = [["light", 1280], ["dark", 400], ...(FABKUBE_SCREENSHOTS ? [["dark", 1280], ["light", 400]] : [])];
    for (const [colorScheme, width] of looks) {
      for (const [size, url] of Object.entries({ small: SMALL, large: LARGE })) {
        const page = await open(browser, url, { colorScheme, viewport: { width, height: 720 } });
        const paths = { overview: "/", certificates: "/certificates" };
        if (size === "small") {
          Object.assign(paths, {
            channel,
            invalid: `${channel}/invalid`,
            block: `${channel}/blocks/9`,
            valid: `${channel}/blocks/8/0`,
            config: `${channel}/blocks/${await page.locator("td.number a").first().innerText()}/0`,
            conflict: `/search?q=${CONFLICT}`,
            chaincode: `${channel}/state?chaincode=store`,
            history: `${channel}/history?chaincode=store&key=boat`,
            changes: "/changes",
            node: "/nodes/orderer-orderer1",
            search: "/search?q=bo",
            missing: `${channel}/blocks/999`,
          });
        }
        for (const [name, path] of Object.entries(paths)) {
          await page.goto(page.root + path);
          const place = `${name}-${size}-${colorScheme}-${width}`;
          if (FABKUBE_SCREENSHOTS) await page.screenshot({ path: `${FABKUBE_SCREENSHOTS}/${place}.png`, fullPage: true });
          const { violations } = await page.evaluate(`${axe.source}; axe.run()`);
          const serious = violations.filter(({ impact }) => ["serious", "critical"].includes(impact));
          assert.deepEqual(serious.map(({ id, nodes }) => `${place}: ${id}: ${nodes[0].html}`), []);
          assert.ok((await page.evaluate("document.documentElement.scrollWidth")) <= width, `${place} is too wide`);
        }
        await page.context().close();
      }
    }
  },
};

(async () => {
  const browser = await chromium.launch({ executablePath: execSync("command -v chromium").toString().trim() });
  for (const [name, test] of Object.entries(tests)) {
    try {
      await test(browser);
    } catch (error) {
      console.error(`failed: ${name}\n`, error);
      process.exitCode = 1;
    }
    await Promise.all(browser.contexts().map((context) => context.close()));
  }
  await browser.close();
})();
