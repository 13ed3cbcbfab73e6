// The bar of messages at the lower edge of the window. The page ends above it, so that it covers no button.
"use strict";
(() => {
  const bar = document.getElementById("messages");
  const note = document.getElementById("input-note");
  const noteText = document.getElementById("input-note-text");
  let isPressed = false;

  // A dialog shades everything outside it, and hides that from screen readers.
  function place() {
    const hasMessage = bar.querySelector(".connection:not([hidden], #blazor-error-ui), #blazor-error-ui[style*=block]");
    const parent = (hasMessage && document.querySelector(":modal")) || document.body;
    if (bar.parentElement !== parent) {
      parent.append(bar);
    }
  }

  // Says what became of the user's last input. An empty text removes the note.
  function say(text) {
    noteText.textContent = text;
    note.hidden = !text;
  }

  // In the next frame, because other observers of sizes would otherwise have to run twice in this one.
  const makeRoom = () => requestAnimationFrame(() => {
    if (!isPressed) {
      document.documentElement.style.setProperty("--messages", `${bar.offsetHeight}px`);
    }
  });

  // A button that moves while it is pressed loses its click. The browser's own menus take the release, so a key or a move ends the press too.
  for (const type of ["pointerdown", "pointerup", "pointercancel", "pointermove", "keydown"]) {
    window.addEventListener(type, ({ buttons }) => {
      const wasPressed = isPressed;
      isPressed = buttons === 1;
      if (wasPressed && !isPressed) {
        makeRoom();
      }
    }, true);
  }

  new ResizeObserver(makeRoom).observe(bar);
  new MutationObserver(place).observe(document.body, { subtree: true, childList: true, attributeFilter: ["open", "hidden"] });
  document.getElementById("input-note-close").addEventListener("click", () => say(""));

  window.webetcdMessages = { say, shown: () => noteText.textContent };
})();
