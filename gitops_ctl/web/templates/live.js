// Keeps a page of `gitops-ctl ui` current, applies its filter while a person types, and copies commands.
// The server renders everything; no HTML is built here.
"use strict";

const INTERVAL_MS = 5000;
const TIMEOUT_MS = 60000;
const TYPING_PAUSE_MS = 150;
let requests = 0;
let typing;
let shown = document.getElementById("page").innerHTML;

// XMLHttpRequest parses the response without running anything, and needs no exception from Trusted Types.
function fetchPage() {
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open("GET", location.href);
    request.responseType = "document";
    request.timeout = TIMEOUT_MS;
    request.onloadend = () => resolve(request.response?.getElementById("page") ? request.response : null);
    request.send();
  });
}

// Nodes with the same key stand for the same thing in two versions of a page.
function getKey(node) {
  return `${node.nodeName} ${node.id || node.getAttribute?.("class") || ""}`;
}

// Turns `node` into `next`, and keeps every element that both have. A replaced element would lose its focus, the text
// that was typed into it, and a click that has begun.
function update(node, next) {
  if (node.isEqualNode(next)) return;
  if (node.nodeType !== Node.ELEMENT_NODE) return void (node.nodeValue = next.nodeValue);
  for (const name of node.getAttributeNames()) if (!next.hasAttribute(name) && name !== "open") node.removeAttribute(name);
  for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  const known = new Map();
  for (const child of [...node.childNodes].reverse()) {
    if (!known.has(getKey(child))) known.set(getKey(child), []);
    known.get(getKey(child)).push(child);
  }
  const children = [...next.childNodes].map((wanted) => {
    const child = known.get(getKey(wanted))?.pop();
    if (child) update(child, wanted);
    return child ?? wanted;
  });
  for (const unused of [...known.values()].flat()) unused.remove();
  arrange(node, children);
}

// Moving an element takes its focus too, so the others move around the one that has it.
function arrange(parent, children) {
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next || child.contains(document.activeElement)) next = child.nextSibling;
    else parent.insertBefore(child, next);
  }
}

function show(next) {
  const page = next.getElementById("page");
  document.title = next.title;
  shown = page.innerHTML;
  update(document.getElementById("page"), page);
}

function warn(text) {
  const notice = document.getElementById("stale");
  notice.textContent = text;
  notice.hidden = !text;
}

async function refresh({ isAsked = false } = {}) {
  const number = ++requests;
  const next = await fetchPage();
  if (number !== requests) return; // the search text has changed meanwhile
  if (!next) return warn("This page is out of date: gitops-ctl ui does not answer. Reload it; after a restart, open the address that it prints.");
  const hasChanged = next.getElementById("page").innerHTML !== shown;
  const isSelecting = !getSelection().isCollapsed && !document.activeElement.matches("input");
  if (hasChanged && isSelecting && !isAsked) return warn("Updates are paused while you select text.");
  if (hasChanged) show(next);
  warn("");
}

// The address holds the search text and the order, so a refresh, a reload and a bookmark all keep them.
function applyFilter({ target }) {
  if (!target.matches("[data-live] #filter input")) return;
  history.replaceState(null, "", `?${new URLSearchParams(new FormData(target.form))}`);
  clearTimeout(typing);
  typing = setTimeout(() => refresh({ isAsked: true }), TYPING_PAUSE_MS);
}

// A search is live only while it has an error that can pass.
async function keepCurrent() {
  while (document.getElementById("page").hasAttribute("data-live")) {
    await new Promise((resolve) => {
      setTimeout(resolve, INTERVAL_MS);
      document.onvisibilitychange = resolve;
    });
    if (!document.hidden) await refresh();
  }
}

document.addEventListener("click", async ({ target }) => {
  if (!target.matches(".command button")) return;
  await navigator.clipboard.writeText(target.previousElementSibling.textContent);
  target.textContent = "Copied";
  setTimeout(() => (target.textContent = "Copy"), 1500);
});

// The versions in a list are those of the device that was named before. An empty To stands for the device of From.
document.addEventListener("input", ({ target }) => {
  if (!target.matches("#compare input")) return;
  for (const field of target.form.querySelectorAll("input")) {
    if (field === target || !field.value) field.nextElementSibling.length = 1;
  }
});

document.addEventListener("input", applyFilter);
keepCurrent();
