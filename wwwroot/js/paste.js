// Browsers change a pasted text that does not fit its field: they join its lines, or cut it off. The page refuses such a text, or names the change.
"use strict";
(() => {
  const textField = ":is(input, textarea):read-write";
  const lineBreak = /[\r\n]/;
  // There, the clipboard has CRLF whatever was copied.
  const isWindows = navigator.userAgent.includes("Windows");
  let hasNote = false;

  function say(text) {
    if (text || hasNote) {
      webetcdMessages.say(text);
    }
    hasNote = Boolean(text);
  }

  function refusalOf(field, text) {
    if (field.matches("input") && lineBreak.test(text)) {
      return `Nothing was pasted: the text has several lines, and this field takes one. ${field.dataset.linesAdvice ?? ""}`.trim();
    }
    const length = field.value.length - (field.selectionEnd - field.selectionStart) + text.length;
    return field.maxLength >= 0 && length > field.maxLength ? `Nothing was pasted: this field takes at most ${field.maxLength} characters.` : "";
  }

  function check(event, text) {
    const field = event.target;
    if (!text || !field.matches?.(textField)) {
      return;
    }
    // A line that is copied from a terminal or a table comes with its line break.
    const lines = text.split(lineBreak).filter(Boolean);
    const fitted = field.matches("input") && lines.length <= 1 ? lines.join("") : text;
    const refusal = refusalOf(field, fitted);
    if (refusal) {
      event.preventDefault();
      say(refusal);
    } else if (fitted !== text) {
      event.preventDefault();
      field.focus();
      document.execCommand("insertText", false, fitted);
      say("The text was pasted without the line break at its start or end.");
    } else {
      say(text.includes("\r") && !isWindows ? "The carriage returns (CR) of the pasted text became ordinary line breaks." : "");
    }
  }

  document.addEventListener("paste", (event) => check(event, event.clipboardData?.getData("text/plain")));
  document.addEventListener("drop", (event) => check(event, event.dataTransfer?.getData("text/plain")));
  // The keyboards of phones paste without a paste event.
  document.addEventListener("beforeinput", (event) => {
    if (event.inputType === "insertText" && lineBreak.test(event.data ?? "")) {
      check(event, event.data);
    }
  });
})();
