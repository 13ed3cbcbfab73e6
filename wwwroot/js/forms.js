// Makes every form and button act on what the fields show. The node has only copies of the fields, which events update.
// So this script sends what the node lacks before each action, and after a lost connection.
"use strict";
(() => {
  const fields = "input:not([type=range]), textarea, select";
  const choices = "select, [type=checkbox], [type=radio], [type=file]";
  // These buttons work without the node.
  const localButtons = [
    "#messages *", "theme-switch *", "code-view *", ".rowedit *", "[data-copy]", "[data-format]", "[data-menu-open]", "[data-palette-open]",
    ".replay__play", ".replay__back", "[data-close]", "[popovertarget]:not(.menu__item)",
  ].join();

  // The last event of each field, until the node is known to have it.
  const unconfirmed = new Map();
  // The value of each field at its last change event, and of each list when it got the focus.
  const lastValues = new WeakMap();

  // The node has refused a long text. The next action sends it again, and is refused with it.
  let isTextMissing = false;

  const fire = (element, type) => element.dispatchEvent(new Event(type, { bubbles: true }));
  // Such a choice has no submit, so it is an action itself.
  const actsAtOnce = (field) => field.matches(choices) && (!field.form || field.type === "file");

  function forget(isDone) {
    [...unconfirmed].filter(([field, event]) => isDone(field, event)).forEach(([field]) => unconfirmed.delete(field));
  }

  // Browsers fire a change event only when a field loses the focus, which a shortcut or a tap does not cause.
  function sendTyped() {
    [...unconfirmed].filter(([, event]) => event.type === "input").forEach(([field]) => fire(field, "change"));
  }

  // A text from the node and one from the user can cross on their ways. Then each side has the text of the other.
  function sendReplaced(form) {
    const isReplaced = (field) => !field.matches(choices) && lastValues.has(field) && lastValues.get(field) !== field.value;
    [...form.elements].filter(isReplaced).forEach((field) => fire(field, "change"));
  }

  function sendUnconfirmed() {
    isTextMissing = false;
    for (const field of [...unconfirmed.keys()].filter((other) => other.isConnected)) {
      fire(field, "input");
      fire(field, "change");
    }
  }

  function act(onLost) {
    if (isTextMissing) {
      sendUnconfirmed();
    }
    sendTyped();
    const sent = new Set(unconfirmed.values());
    webetcdActions.begin({ onLost, onConfirmed: () => forget((field, event) => sent.has(event)) });
    webetcdWait.show();
  }

  function edited(event) {
    const field = event.target;
    if (!field.matches?.(fields)) {
      return;
    }
    const before = lastValues.get(field);
    if (event.type === "change") {
      lastValues.set(field, field.value);
    }
    if (!actsAtOnce(field)) {
      forget((other) => !other.isConnected);
      unconfirmed.set(field, event);
    } else if (event.type === "change" && field.type !== "checkbox" && isLive()) {
      act(() => {
        field.value = field.type === "file" ? "" : before;
        lastValues.set(field, field.value);
      });
    }
  }

  // Until then, early-input.js keeps the choices.
  const isLive = () => "live" in document.documentElement.dataset;

  window.addEventListener("input", edited, true);
  window.addEventListener("change", edited, true);
  window.addEventListener("focusin", ({ target }) => target.matches?.("select") && lastValues.set(target, target.value), true);

  window.addEventListener("submit", ({ target: form }) => {
    if (form.matches("form:not([method=post])")) {
      sendReplaced(form);
      act();
    }
  }, true);

  // The node may finish the first click of a double click before the second one arrives, and would then write again.
  window.addEventListener("click", (event) => {
    if (event.detail > 1 && event.target.closest?.("[type=submit], .undo button")) {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  }, true);

  window.addEventListener("click", ({ target }) => {
    const control = isLive() && target.closest?.("button, [type=checkbox]");
    if (!control || control.matches(localButtons)) {
      return;
    }
    if (actsAtOnce(control)) {
      const before = !control.checked;
      act(() => { control.checked = before; });
    } else if (control.type === "button" || !control.form) {
      act();
    }
  }, true);

  // A dialog that only confirms has no form. Enter in its note does what it would do in one.
  document.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && !event.repeat && event.target.matches?.(".dialog [name=note]") && !event.target.form) {
      event.preventDefault();
      event.target.closest(".actions").querySelector("button").click();
    }
  });

  document.addEventListener("webetcd:refused", () => { isTextMissing = true; });

  document.addEventListener("webetcd:up", () => {
    sendUnconfirmed();
    // Escape closes a dialog without the node, which could then never open it again.
    document.querySelectorAll(".dialog:not([open])").forEach((dialog) => dialog.dispatchEvent(new Event("close")));
  });

  window.webetcdForms = { sendTyped };
})();
