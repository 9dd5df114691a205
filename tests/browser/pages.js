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
      ["7", "Block 7"],
      ["org2-peer1", "Node org2-peer1"],
      ["gone", "Key gone"],
      ["color / blue / car", "Key color / blue / car"],
      ["price", "Key deals sha256:"],
      ["box", "Search for box"],
    ]) {
      await search(page, text);
      assert.ok((await page.locator("h1").innerText()).includes(heading), text);
    }
    await search(page, "submarine");
    await sees(page, "Nothing matches");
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
