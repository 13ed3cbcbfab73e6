// Rules for all keys, in every layout and with input methods. Runs before the other scripts, so that its listener is the first.
"use strict";
(() => {
  const handledByInputMethod = 229;

  // No handler of the page gets a key of an input method. Safari ends the composition before it sends the key, so only the code shows it there.
  window.addEventListener("keydown", (event) => {
    if (event.isComposing || event.keyCode === handledByInputMethod) {
      event.stopImmediatePropagation();
      // The browser itself would submit the form or close the dialog.
      if (!event.isComposing && (event.key === "Enter" || event.key === "Escape")) {
        event.preventDefault();
      }
    }
  }, true);

  window.webetcdKeyboard = {
    // The key that is pressed with Ctrl or Cmd, in lower case; else empty. In a layout without Latin letters, the place of the key counts.
    shortcut({ key = "", code, ctrlKey, metaKey, altKey }) {
      if (!(ctrlKey || metaKey) || altKey) {
        return "";
      }
      const isOtherScript = /^[^\p{ASCII}\p{Script=Latin}]/u.test(key) && code.startsWith("Key");
      return (isOtherScript ? code.slice("Key".length) : key).toLowerCase();
    },
  };
})();
