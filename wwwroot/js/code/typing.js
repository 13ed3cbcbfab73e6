// Keys of the editor: indent lines, close brackets, and skip closing brackets that exist already.
"use strict";
(() => {
  const pairs = { "{": "}", "[": "]", "(": ")", '"': '"', "'": "'" };
  const unit = "  ";

  // Uses the input command of the browser, so that undo works.
  function type(field, text, from = field.selectionStart, to = field.selectionEnd) {
    field.setSelectionRange(from, to);
    if (!document.execCommand(text ? "insertText" : "delete", false, text)) {
      field.setRangeText(text, from, to, "end");
      field.dispatchEvent(new Event("input", { bubbles: true }));
    }
  }

  const lineStart = (text, at) => text.lastIndexOf("\n", at - 1) + 1;

  function indent(field, back) {
    const { value, selectionStart: from, selectionEnd: to } = field;
    if (from === to && !back) {
      type(field, unit);
      return;
    }
    const start = lineStart(value, from);
    const old = value.slice(start, to);
    const moved = old.split("\n").map((line) => (back ? line.replace(/^( {1,2}|\t)/, "") : line && unit + line)).join("\n");
    if (moved !== old) {
      type(field, moved, start, to);
      if (from === to) {
        field.setSelectionRange(Math.max(start, from - (old.length - moved.length)), Math.max(start, from - (old.length - moved.length)));
      } else {
        field.setSelectionRange(start, start + moved.length);
      }
    }
  }

  function newLine(field, language) {
    const { value, selectionStart: from } = field;
    const line = value.slice(lineStart(value, from), from);
    const margin = /^[\t ]*/.exec(line)[0];
    const opens = /[{[(]\s*$/.test(line) || (language === "yaml" && /:\s*$/.test(line));
    const closes = /^[}\])]/.test(value.slice(field.selectionEnd));
    type(field, "\n" + margin + (opens ? unit : "") + (opens && closes ? "\n" + margin : ""));
    if (opens && closes) {
      field.setSelectionRange(from + 1 + margin.length + unit.length, from + 1 + margin.length + unit.length);
    }
  }

  function bracket(field, key) {
    const { value, selectionStart: from, selectionEnd: to } = field;
    const next = value[to] ?? "";
    if (from === to && key === next && Object.values(pairs).includes(key)) {
      field.setSelectionRange(to + 1, to + 1);
      return true;
    }
    const isQuote = key === '"' || key === "'";
    if (!pairs[key] || (from === to && (/[^\s,}\])]/.test(next) || (isQuote && /[\w"'\\]/.test(value[from - 1] ?? ""))))) {
      return false;
    }
    type(field, key + value.slice(from, to) + pairs[key]);
    field.setSelectionRange(from + 1, to + 1);
    return true;
  }

  // press returns true when it handled the key.
  window.webetcdTyping = {
    type,
    press(field, event, language) {
      if (event.ctrlKey || event.metaKey || event.altKey) {
        return false;
      }
      if (event.key === "Tab") {
        indent(field, event.shiftKey);
        return true;
      }
      if (event.key === "Enter" && !event.shiftKey) {
        newLine(field, language);
        return true;
      }
      if (event.key === "Backspace" && field.selectionStart === field.selectionEnd && language) {
        const at = field.selectionStart;
        if (at > 0 && pairs[field.value[at - 1]] === field.value[at]) {
          type(field, "", at - 1, at + 1);
          return true;
        }
      }
      return event.key.length === 1 && Boolean(language) && bracket(field, event.key);
    },

    // The positions of the bracket beside the cursor and of its partner, or null.
    partner(text, cursor) {
      const reach = 20_000;
      for (const at of [cursor - 1, cursor]) {
        const open = "{[(".indexOf(text[at]);
        const close = "}])".indexOf(text[at]);
        if (text[at] && (open >= 0 || close >= 0)) {
          const [own, other, step] = open >= 0 ? ["{[("[open], "}])"[open], 1] : ["}])"[close], "{[("[close], -1];
          let depth = 0;
          for (let i = at; i >= 0 && i < text.length && Math.abs(i - at) < reach; i += step) {
            depth += text[i] === own ? 1 : text[i] === other ? -1 : 0;
            if (depth === 0) {
              return [at, i];
            }
          }
        }
      }
      return null;
    },
  };
})();
