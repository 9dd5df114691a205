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
      ["gone", "Key gone"],
      ["color / blue / car", "Key color / blue / car"],
      ["price", "Key deals sha256:"],
      ["box", "Search for box"],
    ]) {
      await search(page, text);
      assert.ok((await page.locator("h1").innerText()).includes(heading), text);
    }
    for (const text of ["submarine", "7.9", "999.0"]) {
      await search(page, text);
      await sees(page, "Nothing matches");
    }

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

  async "a deleted key has a history, and is not in the state"(browser) {
    const page = await open(browser, SMALL);
    await page.goto(`${page.root}${channel}/state?chaincode=store&prefix=gone`);
    await sees(page, "No key matches");
    await search(page, "gone");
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

    const link = page.getByRole("link", { name: "odd4" });
    await link.focus();
    await page.evaluate('getSelection().selectAllChildren(document.querySelector("h1"))');
    console.log("add a key");
    await page.getByText("Updates are paused").waitFor();
    assert.equal(await page.getByText("odd5").count(), 0);
    await page.evaluate("getSelection().removeAllRanges()");
    await sees(page, "odd5");
    await page.getByText("Updates are paused").waitFor({ state: "hidden" });
    assert.equal(await page.evaluate("document.activeElement.innerText"), "odd4");
    assert.equal(await field.inputValue(), "half typed");
  },

  async "clicks and paging work while blocks arrive"(browser) {
    const page = await open(browser, LARGE);
    const newest = page.locator("table").last().locator("td a").first();
    const awaitBlock = async () => {
      const before = await newest.innerText();
      console.log("add a key");
      await page.waitForFunction((text) => [...document.querySelectorAll("table")].at(-1).querySelector("td a").innerText !== text, before);
    };

    for (let round = 0; round < 3; round++) {
      await page.goto(page.root + channel);
      const block = await newest.innerText();
      await newest.hover();
      await page.mouse.down();
      const fetched = page.waitForResponse(page.url());
      console.log("add a key");
      await (await fetched).finished();
      await page.waitForTimeout(200);
      await page.mouse.up();
      await page.getByRole("heading", { name: `Block ${block}` }).waitFor();
    }

    await page.goto(page.root + channel);
    const older = await page.locator("[rel=next]").elementHandle();
    const row = await newest.elementHandle();
    const block = await row.innerText();
    await older.focus();
    await awaitBlock();
    await awaitBlock();
    assert.deepEqual(await row.evaluate((link) => [link.isConnected, link.innerText]), [true, block]);
    assert.ok(await older.evaluate((link) => link === document.activeElement));
    const updated = await page.locator("main").innerText();
    const fresh = await page.context().newPage();
    await fresh.goto(page.url());
    assert.equal(updated, await fresh.locator("main").innerText());

    const last = await page.locator("table").last().locator("td:first-child").last().innerText();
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
