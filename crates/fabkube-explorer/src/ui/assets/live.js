// Updates the content of the page whenever the server announces a new version.
"use strict";

const main = document.querySelector("main");
const offline = document.getElementById("offline");
const paused = document.getElementById("paused");
const waiting = document.getElementById("waiting");
// A search would redirect to its only match, and take away the page that the user is reading.
const isSearch = location.pathname === new URL("search", document.currentScript.src).pathname;
const pageUrl = isSearch ? `${location.search}&list=1` : location.href;
const eventsUrl = new URL("events", document.currentScript.src);
let events;
let newest;
let isLoading = false;
// The newest page from the server, until all of it is shown.
let pending;
let hasWaitingRows = false;

// The page's filter. It keeps its text even if an error takes its place for a while.
let filter = main.querySelector("form");

// An update could discard the selection. One in a field is safe.
function hasSelectedText() {
  const selection = getSelection();
  return !selection.isCollapsed && selection.getRangeAt(0).intersectsNode(main);
}

// A list stays as it is while the user may be about to open one of its rows.
const isHeld = (node) => node.matches(".list") && (node.matches(":hover") || node.contains(document.activeElement));

// What identifies a node among its siblings. A link never becomes another one, except for paging.
function keyOf(node) {
  if (node.nodeType !== Node.ELEMENT_NODE) return node.nodeName;
  if (node.matches("option")) return `option ${node.value}`;
  const link = node.matches("a") ? node : node.matches("tr, li, .write") && node.querySelector("a");
  const target = link && (link.rel || link.getAttribute("href"));
  return [node.nodeName, node.id, node.classList[0], target].join(" ");
}

// Changes `node` until it equals `wanted`. What stays is not moved, so it keeps its focus and its state.
function update(node, wanted) {
  if (node.isEqualNode(wanted)) return;
  if (node.nodeType !== Node.ELEMENT_NODE) return void (node.nodeValue = wanted.nodeValue);
  if (isHeld(node)) return void (hasWaitingRows = true);
  for (const name of node.getAttributeNames()) if (!wanted.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  updateChildren(node, wanted);
}

function updateChildren(parent, wantedParent) {
  // For each key, how many more nodes the rest of the page has than it should have.
  const surplus = new Map();
  const count = (node, number) => surplus.set(keyOf(node), (surplus.get(keyOf(node)) ?? 0) + number);
  for (const node of parent.childNodes) count(node, 1);
  for (const node of wantedParent.childNodes) count(node, -1);

  let next = parent.firstChild;
  const removeNext = () => {
    const removed = next;
    next = next.nextSibling;
    count(removed, -1);
    removed.remove();
  };
  for (const wanted of [...wantedParent.childNodes]) {
    const matches = () => keyOf(next) === keyOf(wanted);
    while (next && !matches() && (next.nodeType === Node.TEXT_NODE || surplus.get(keyOf(next)) > 0)) removeNext();
    if (next && matches()) {
      update(next, wanted);
      next = next.nextSibling;
    } else {
      count(wanted, 1);
      if (wanted.nodeName === "FORM") update((filter ??= wanted), wanted);
      parent.insertBefore(wanted.nodeName === "FORM" ? filter : wanted, next);
    }
  }
  while (next) removeNext();
}

// Calls `change`, and keeps what the pointer is on in its place, even if the content above it grows or shrinks.
function keepPointerTarget(change) {
  const target = main.querySelector(":is(.list, form, a):hover");
  const top = target?.getBoundingClientRect().top;
  const shift = () => (target?.isConnected ? Math.round(target.getBoundingClientRect().top - top) : 0);
  document.body.style.marginTop = "";
  change();
  if (shift()) scrollBy(0, shift());
  // A page cannot scroll beyond its ends.
  if (shift()) document.body.style.marginTop = `${-shift()}px`;
}

function show() {
  paused.hidden = !(pending && hasSelectedText());
  hasWaitingRows = false;
  if (paused.hidden) keepPointerTarget(showPending);
  waiting.hidden = !hasWaitingRows;
}

function showPending() {
  if (!pending) return;
  updateChildren(main, pending.querySelector("main").cloneNode(true));
  document.title = pending.title;
  if (!hasWaitingRows) pending = undefined;
}

async function load() {
  isLoading = true;
  const version = newest;
  try {
    const response = await fetch(pageUrl);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (page.querySelector("main")) pending = page;
    main.dataset.version = version;
  } catch {
    // The event stream reports that the server has gone.
  } finally {
    isLoading = false;
  }
}

async function refresh() {
  if (!isLoading && newest && newest !== main.dataset.version) await load();
  show();
}

// Browsers allow only six connections to a server, so hidden tabs close theirs.
function connect() {
  events?.close();
  if (document.hidden) return;
  events = new EventSource(eventsUrl);
  events.onmessage = (event) => {
    offline.hidden = true;
    newest = event.data;
    refresh();
  };
  events.onerror = () => {
    newest = undefined;
    setTimeout(() => (offline.hidden = events.readyState === EventSource.OPEN), 2000);
  };
}

// After Back, the filter must name what the page shows, and not what led away from it.
addEventListener("pageshow", (event) => event.persisted && filter?.reset());
document.addEventListener("visibilitychange", connect);
setInterval(refresh, 1000);
connect();
