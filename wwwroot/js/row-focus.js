// Reports to the node whether the keyboard focus is on a row of a live list, which then holds still.
// A focus that a click has left behind does not count, and neither does one in an inactive window.
"use strict";
(() => {
  let watched = null;
  // A click on the focused element keeps its :focus-visible.
  let hasClicked = false;

  function report() {
    if (!watched?.marker.isConnected || !webetcdActions.isConnected()) {
      return;
    }
    const isFocused = !hasClicked && document.hasFocus() && document.activeElement.matches(`${watched.list} :focus-visible`);
    if (isFocused !== watched.isFocused) {
      watched.isFocused = isFocused;
      watched.component.invokeMethodAsync("SetFocused", isFocused).catch(() => { /* Repeated after the reconnection. */ });
    }
  }

  // While the focus moves from one row to the next, neither has it.
  const reportSoon = () => setTimeout(report);

  window.addEventListener("pointerdown", () => { hasClicked = true; }, true);
  window.addEventListener("keydown", (event) => { hasClicked &&= event.key !== "Tab" && event.key !== "Enter"; }, true);
  ["focus", "blur", "pointerdown", "keyup"].forEach((kind) => window.addEventListener(kind, reportSoon, true));

  // A row that is removed loses the focus without an event.
  new MutationObserver(() => watched?.isFocused && report()).observe(document.body, { subtree: true, childList: true });

  document.addEventListener("webetcd:up", () => {
    if (watched) {
      watched.isFocused = null;
      report();
    }
  });

  window.webetcdRowFocus = {
    attach(marker, list, component) {
      watched = marker && { marker, list, component, isFocused: false };
      report();
    },
  };
})();
