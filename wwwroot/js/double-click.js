// Opening a key or a folder moves the rows, so the second click of a double click would hit another row, and could begin to edit it.
// This script comes first, so that no other listener sees that click.
"use strict";
(() => {
  let hasOpened = false;

  function ignoreRepeat(event) {
    if (event.detail > 1 && hasOpened) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (event.type === "click") {
      hasOpened = Boolean(event.target.closest?.(".entry, .hit"));
    }
  }

  window.addEventListener("mousedown", ignoreRepeat, true);
  window.addEventListener("click", ignoreRepeat, true);
})();
