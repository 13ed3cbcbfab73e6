// Edits a short value in its row. The field opens and closes without the node, so no key can come too early. It is bound to the key and the
// revision that its row showed, and the node gets these with the text.
"use strict";
(() => {
  const prefix = "row:";
  // The open field: its form, its cell, its key, the revision that it replaces, its first text, and the address of its page.
  let open = null;
  // The edits that the node has not answered, by their keys.
  const unanswered = new Map();

  // The reference to the page arrives a round trip after its rows.
  const promiseOf = (note) => (note.webetcdNode ??= new Promise((resolve) => { note.webetcdAttach = resolve; }));
  const node = () => promiseOf(document.getElementById("rowedit-note"));
  const draftOf = (key) => webetcdDrafts.find(prefix + key);

  function make(name, attributes, ...children) {
    const element = document.createElement(name);
    Object.entries(attributes).forEach(([attribute, value]) => element.setAttribute(attribute, value));
    element.append(...children);
    return element;
  }

  // The cell shows the text as pending until the node has answered.
  async function send(method, { cell, key, revision }, text) {
    const edit = { cell, key, revision, text };
    unanswered.set(key, edit);
    if (method !== "Discard") {
      cell.dataset.pending = `${method === "Save" ? "saving…" : "unsaved"} ${text}`;
    }
    try {
      const page = await node();
      if (edit.isLost) {
        return;
      }
      await page.invokeMethodAsync(method, key, text, revision);
    } catch { /* The page was left. The draft stays, and the next one lists it. */ }
    if (unanswered.get(key) === edit) {
      unanswered.delete(key);
      delete cell.dataset.pending;
    }
  }

  const holdsList = () => open !== null && (document.hasFocus() || open.field.value !== open.firstText);

  // The node holds the list still while a field is in use. The state is read late, so that the step from one field to the next leaves no gap.
  async function report() {
    try {
      const page = await node();
      await page.invokeMethodAsync("SetFieldOpen", holdsList());
    } catch { /* The page was left. */ }
  }

  // A field without a draft has nothing to send.
  function close(method) {
    const edit = open;
    if (!edit) {
      return;
    }
    open = null;
    if (edit.form.contains(document.activeElement)) {
      edit.cell.parentElement.querySelector(".entry").focus({ preventScroll: true });
    }
    edit.form.remove();
    const draft = draftOf(edit.key);
    if (draft) {
      if (method === "Discard") {
        webetcdDrafts.drop(draft.name);
      }
      send(method, edit, draft.text);
    }
    report();
  }

  function keyPressed(event) {
    if (event.key !== "Escape" && event.key !== "Tab") {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
    if (event.key === "Tab") {
      open.form.requestSubmit();
    } else {
      close("Discard");
    }
  }

  const fits = (cell) => "revision" in cell.dataset || Boolean(draftOf(cell.parentElement.dataset.key));

  // Typing replaces the value, as in a spreadsheet.
  function edit(cell) {
    close("Keep");
    const key = cell.parentElement.dataset.key;
    const draft = draftOf(key);
    const revision = draft?.note ?? cell.dataset.revision;
    const field = make("input", {
      class: "rowedit__input", name: "row-value", "aria-label": `Value of ${cell.parentElement.querySelector(".entry").textContent}`,
      "aria-describedby": "rowedit-note", spellcheck: "false", autocomplete: "off", autocapitalize: "off", enterkeyhint: "done",
      "data-lines-advice": "Open the key, and choose Edit.",
    });
    const cancel = make("button", {
      type: "button", class: "rowedit__cancel", tabindex: "-1", "aria-label": "Discard the new value",
    }, "×");
    const form = make("form", { class: "rowedit" }, field, cancel);
    field.value = draft?.text ?? cell.dataset.text;

    // The row can vanish at any time, so each change of the text is kept at once.
    field.addEventListener("input", () => {
      webetcdDrafts.begin(prefix + key);
      webetcdDrafts.leave(prefix + key, field.value, revision);
    });
    field.addEventListener("keydown", keyPressed);
    cancel.addEventListener("click", () => close("Discard"));
    form.addEventListener("click", (event) => event.stopPropagation());
    form.addEventListener("submit", () => close(webetcdActions.isConnected() ? "Save" : "Keep"));
    open = { form, field, cell, key, revision, firstText: field.value, address: location.href };
    cell.append(form);
    field.focus({ preventScroll: true });
    field.select();
    report();
  }

  document.addEventListener("click", ({ target }) => {
    const cell = target.closest?.(".keytable__editable");
    if (!cell || !("live" in document.documentElement.dataset) || webetcdWait.isWaiting()) {
      return;
    }
    if (open?.cell === cell) {
      open.field.focus();
    } else if (fits(cell)) {
      edit(cell);
    } else {
      cell.parentElement.querySelector(".entry").click();
    }
  });

  // An open field holds the list, so one without typed text closes when the user goes on. Switching windows raises neither event.
  function closeIfForgotten(target) {
    if (open && !open.form.contains(target) && open.field.value === open.firstText) {
      close("Keep");
    }
  }

  for (const type of ["blur", "focus"]) {
    window.addEventListener(type, () => open && report());
  }

  // The field loses the focus when the node moves its row, and closes when the node removes the row.
  let hasFocus = false;
  document.addEventListener("focusin", ({ target }) => {
    hasFocus = Boolean(open?.form.contains(target));
    closeIfForgotten(target);
  });
  document.addEventListener("pointerdown", ({ target }) => {
    hasFocus &&= Boolean(open?.form.contains(target));
    closeIfForgotten(target);
  });
  new MutationObserver(() => {
    if (open && !open.form.isConnected) {
      const { address } = open;
      close("Keep");
      // A user who has gone to another page or folder is no longer typing.
      if (hasFocus && address === location.href) {
        webetcdStrayTyping.ignore();
      }
    } else if (open && hasFocus && document.activeElement === document.body) {
      open.field.focus({ preventScroll: true });
    }
  }).observe(document.documentElement, { subtree: true, childList: true });

  function showUnsaved({ cell, text }) {
    if (cell.dataset.pending) {
      cell.dataset.pending = `unsaved ${text}`;
    }
  }

  // Calls are lost with the connection. Afterwards, the node lists each text that it has not saved.
  document.addEventListener("webetcd:down", () => unanswered.forEach((lost) => {
    lost.isLost = true;
    showUnsaved(lost);
  }));
  document.addEventListener("webetcd:refused", () => unanswered.forEach(showUnsaved));
  document.addEventListener("webetcd:up", () => [...unanswered.values()].forEach((lost) => send(draftOf(lost.key) ? "Keep" : "Discard", lost, lost.text)));
  document.addEventListener("webetcd:up", report);

  window.webetcdRows = {
    fits,
    edit,
    leave: () => close("Keep"),

    attach(note, reference) {
      if (note) {
        promiseOf(note);
        note.webetcdAttach(reference);
      }
    },

    // The node has saved or discarded a text. A draft that the user has changed since then stays.
    forget(key, text) {
      if (draftOf(key)?.text === text && open?.key !== key) {
        webetcdDrafts.drop(prefix + key);
      }
    },
  };
})();
