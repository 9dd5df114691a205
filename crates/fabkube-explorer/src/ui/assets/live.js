// Updates the content of the page whenever the server announces a new version.
"use strict";

const main = document.querySelector("main");
const offline = document.getElementById("offline");
const paused = document.getElementById("paused");
const eventsUrl = new URL("events", document.currentScript.src);
let events;
let newest;
let isLoading = false;
let isPressed = false;

// The page's filter. It keeps its text even if an error takes its place for a while.
let filter = main.querySelector("form");

// An update could discard the selection. One in a field is safe.
function hasSelectedText() {
  const selection = getSelection();
  return !selection.isCollapsed && selection.getRangeAt(0).intersectsNode(main);
}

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

async function refresh() {
  const isOutdated = newest && newest !== main.dataset.version;
  paused.hidden = !(isOutdated && hasSelectedText());
  if (isLoading || !isOutdated || hasSelectedText()) return;
  isLoading = true;
  const version = newest;
  try {
    const response = await fetch(location.href);
    if (response.redirected) return location.replace(response.url);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    // A new row would move the link away from under the pointer.
    if (hasSelectedText() || isPressed) return;
    updateChildren(main, page.querySelector("main"));
    document.title = page.title;
    main.dataset.version = version;
  } catch {
    // The event stream reports that the server has gone.
  } finally {
    isLoading = false;
  }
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

addEventListener("pointerdown", (event) => (isPressed = event.button === 0));
for (const type of ["pointerup", "pointercancel", "blur"]) addEventListener(type, () => (isPressed = false));
// After Back, the filter must name what the page shows, and not what led away from it.
addEventListener("pageshow", (event) => event.persisted && filter?.reset());
document.addEventListener("visibilitychange", connect);
setInterval(refresh, 1000);
connect();
