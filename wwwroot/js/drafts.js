// Keeps unsaved text when the page loads again, from the same node or from another member, and when its form is closed.
//
// data-draft    The name under which the text of a field is kept. It includes the key or folder to which the text belongs.
// <form-draft>  Keeps all these fields of its form when the form is removed or the page ends, if the user has changed one. With data-changed, the node knows of a change.
"use strict";
(() => {
  // Browsers store about 5 million characters for each site. Longer drafts cannot move to another member.
  const longest = 4_000_000;
  const { user } = webetcdSession;
  let drafts = [];
  let from = "";
  // Names of drafts that were saved or discarded. Their fields are removed later, and must not store the draft again.
  const done = new Set();

  // The drafts that the node has asked for. They stay until it confirms that it has them, because it can fail before.
  const taken = new WeakSet();

  // The drafts that another member has got. It may save or discard them, so they must not return here.
  let sent = [];

  let lastField = null;
  document.addEventListener("focusin", ({ target }) => { lastField = target.dataset?.draft ? target : lastField; });

  // The node renders a field only after it has taken the draft, which must arrive within 30 s.
  function whenShown(name, use) {
    const until = performance.now() + 30_000;
    const timer = setInterval(() => {
      const field = [...document.querySelectorAll("[data-draft]")].find((other) => other.dataset.draft === name);
      if (field || performance.now() > until) {
        clearInterval(timer);
      }
      if (field) {
        use(field);
      }
    }, 50);
  }

  // The user goes on typing where the cursor was. A draft without that place continues at its end.
  function resume(field, { cursor, focused }) {
    const [start, end] = Array.isArray(cursor) ? cursor : [field.value.length, field.value.length];
    if (field.matches("textarea") && !field.hasOwnCursor) {
      field.hasOwnCursor = true;
      field.setSelectionRange(start, end);
    }
    if (focused && (from || document.activeElement === document.body)) {
      field.focus();
    }
  }

  // Neither a kept place nor the editor's start replaces a cursor that the user has used.
  ["input", "pointerdown"].forEach((type) => document.addEventListener(type, ({ target, isTrusted }) => {
    if (isTrusted && target.matches?.("textarea")) {
      target.hasOwnCursor = true;
    }
  }, true));

  // A draft that is too long for the node returns only into its field, where the user can shorten it. Until then it is not released.
  function fill(field, draft) {
    if (field.type === "hidden") {
      webetcdMessages.say("Your draft is too long for the member, so it cannot be shown.");
      return;
    }
    taken.add(draft);
    field.value = draft.text;
    ["input", "change"].forEach((type) => field.dispatchEvent(new Event(type, { bubbles: true })));
  }

  // The login escapes backslashes.
  const addressOf = (text) => text.replaceAll("\\", "%5C");
  const address = () => addressOf(location.pathname + location.search);
  const draftOf = (field) => ({
    name: field.dataset.draft,
    text: field.value,
    note: field.dataset.draftNote ?? "",
    format: field.dataset.draftFormat,
    cursor: field.matches("textarea") ? [field.selectionStart, field.selectionEnd] : undefined,
  });
  // Without a connection, Back or a link can change the address while the form stays. So a changed form does not depend on the address.
  const isLeft = (field) => !done.has(field.dataset.draft) && field.form?.querySelector("form-draft")?.isChanged;
  const collect = () => [...document.querySelectorAll("[data-draft]")]
    .map((field) => ({ ...draftOf(field), left: isLeft(field), focused: field === lastField }));
  // The user has not typed a quiet draft, so no message mentions it. It is the note about a lost action.
  const isTyped = (item) => !item.quiet;
  const lossName = "lost-action";
  const lossDrafts = (kind) => (kind ? [{ name: lossName, text: kind, note: "", quiet: true }] : []);
  // A page takes its drafts when it becomes live. Until then they count instead of its fields, unless the user has typed there.
  const isWaiting = (item) => taken.has(item) || (!("live" in document.documentElement.dataset)
    && ![...document.querySelectorAll("[data-early-input]")].some((field) => field.dataset.draft === item.name));
  // Includes the drafts of pages that the user has left.
  const all = () => {
    const waiting = drafts.filter(isWaiting);
    const shown = collect().filter((item) => !waiting.some((other) => other.name === item.name));
    const left = drafts.filter((item) => item.left && !waiting.includes(item));
    return [...waiting, ...shown, ...left, ...lossDrafts(webetcdActions.shownLoss())];
  };
  const isDraft = (item) => typeof item?.name === "string" && typeof item.text === "string" && typeof item.note === "string";

  try {
    for (const kept of webetcdSession.takeDrafts(user)) {
      const isHere = addressOf(String(kept.address)) === address();
      const isNew = (item) => !drafts.some((later) => later.name === item.name && (later.left || !item.left));
      const found = Array.isArray(kept.drafts) ? kept.drafts.filter((item) => isDraft(item) && (isHere || item.left) && isNew(item)) : [];
      from ||= typeof kept.from === "string" ? kept.from : "";
      drafts = [...drafts.filter((later) => !found.some((item) => item.name === later.name)), ...found];
    }
  } catch { /* Without storage there are no drafts. */ }

  window.webetcdDrafts = {
    // The member that served this page before; empty when the page did not move.
    from,
    hasDrafts: drafts.some(isTyped),

    // Returns the draft of a field, with its note and its format.
    take(name) {
      done.delete(name);
      const found = drafts.find((item) => item.name === name);
      if (!found) {
        return null;
      }
      if (found.cursor || (from && found.focused)) {
        whenShown(name, (field) => resume(field, found));
      }
      const facts = [found.note, String(found.format ?? "")];
      if (!webetcdPieces.fits(found.text)) {
        whenShown(name, (field) => fill(field, found));
        return ["", ...facts];
      }
      taken.add(found);
      return [found.text, ...facts];
    },

    // The field now has the text of a draft that was taken, or a newer one.
    release(name) {
      drafts = drafts.filter((item) => item.name !== name || !taken.has(item));
    },

    find: (name) => drafts.find((item) => item.name === name),

    // The drafts whose names start with a prefix, which stay here: for each the rest of its name, its text and its note.
    list: (prefix) => drafts.filter((item) => item.name.startsWith(prefix)).flatMap((item) => [item.name.slice(prefix.length), item.text, item.note]),

    // A field with unsaved text was removed. Its draft is kept until the field is shown again.
    leave(name, text, note, more = {}) {
      if (done.has(name)) {
        return;
      }
      drafts = [...drafts.filter((item) => item.name !== name), { ...more, name, text, note, left: true }];
    },

    // The user edits the field again.
    begin(name) {
      done.delete(name);
      this.release(name);
    },

    drop(name) {
      done.add(name);
      drafts = drafts.filter((item) => item.name !== name);
    },

    // Stores the drafts before the page loads again from the same node.
    keep() {
      try {
        const now = all().filter((item) => !sent.some((other) => other.name === item.name && other.text === item.text));
        if (now.length > 0) {
          webetcdSession.storeDrafts({ address: address(), user, drafts: now });
        }
      } catch { /* The storage is full or disabled. */ }
    },

    // Whether there is text that a member must be able to take over.
    any: () => all().some(isTyped),

    // Continues this page on another member. Returns false when the drafts are too long.
    moveTo(origin, name, ticket) {
      const moving = all();
      const page = JSON.stringify({ from: name, theme: webetcdTheme.current(), user, drafts: moving });
      if (page.length > longest) {
        return false;
      }
      sent = moving;
      webetcdMembers.post(origin, page, ticket);
      return true;
    },
  };

  const fieldsOf = (form) => [...form.querySelectorAll("[data-draft]")];

  customElements.define("form-draft", class extends HTMLElement {
    get isChanged() {
      return this.isEdited || this.hasAttribute("data-changed") || this.closest("form").querySelector("[data-early-input]") !== null;
    }

    disconnectedCallback() {
      const form = this.closest("form");
      if (form && this.isChanged) {
        fieldsOf(form).map(draftOf).forEach(({ name, text, note, ...more }) => webetcdDrafts.leave(name, text, note, more));
      }
    }
  });

  document.addEventListener("input", ({ target }) => {
    const keeper = target.form?.querySelector("form-draft");
    if (keeper) {
      keeper.isEdited = true;
      fieldsOf(target.form).forEach((field) => webetcdDrafts.begin(field.dataset.draft));
    }
  }, true);

  const loss = window.webetcdDrafts.take(lossName);
  if (loss) {
    webetcdDrafts.release(lossName);
    webetcdActions.showLoss(loss[0]);
  }

  window.addEventListener("pagehide", () => window.webetcdDrafts.keep());
})();
