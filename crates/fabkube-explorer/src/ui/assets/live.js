// Replaces the content of the page whenever the server announces a new version.
"use strict";

const main = document.querySelector("main");
const offline = document.getElementById("offline");
const eventsUrl = new URL("events", document.currentScript.src);
let events;
let newest;
let isLoading = false;

// A replacement would discard what the user is typing or has selected.
function isInUse() {
  const hasField = main.contains(document.activeElement) && document.activeElement.matches("input, select");
  return hasField || !getSelection().isCollapsed;
}

async function refresh() {
  if (isLoading || !newest || newest === main.dataset.version || isInUse()) return;
  isLoading = true;
  const version = newest;
  try {
    const response = await fetch(location.href);
    if (response.redirected) return location.replace(response.url);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const content = page.querySelector("main");
    if (content.innerHTML !== main.innerHTML && !isInUse()) {
      const link = main.contains(document.activeElement) && document.activeElement.href;
      main.replaceChildren(...content.childNodes);
      [...main.querySelectorAll("a")].find((other) => other.href === link)?.focus({ preventScroll: true });
      document.title = page.title;
    }
    if (!isInUse()) main.dataset.version = version;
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

document.addEventListener("visibilitychange", connect);
setInterval(refresh, 1000);
connect();
