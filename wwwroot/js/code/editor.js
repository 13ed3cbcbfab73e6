// Adds colours, line numbers and error marks to a textarea, drawn in a layer behind it. Text, cursor, undo and spelling stay with the browser. A short text wraps
// and is drawn completely. A long text does not wrap, and only its visible lines are drawn.
"use strict";
(() => {
  const mostDrawn = 20_000;
  // The node checks longer texts only when the field loses the focus or is saved.
  const mostTold = 300_000;
  // Line height of a long text; the same as in values.css.
  const linePixels = 20;
  // Pause in typing after which the node checks the text.
  const pauseMs = 350;

  customElements.define("code-editor", class extends HTMLElement {
    static observedAttributes = ["data-language", "data-problem-line", "data-serial"];

    #field = null;
    #sheet = null;
    #lines = new webetcdLines();
    #rows = [];
    #digits = 0;
    #pause = 0;
    #written = false;
    #form = null;
    #keys = (event) => this.#pressed(event);
    #moves = () => document.activeElement === this.#field && this.#showPartner();

    connectedCallback() {
      // On a page that is already open, the element is added before its content.
      if (this.querySelector("textarea")) {
        this.#start();
      } else {
        queueMicrotask(() => this.isConnected && this.#start());
      }
    }

    #start() {
      this.#field = this.querySelector("textarea");
      this.#sheet = this.querySelector("code-lines");
      if (!this.#field || !this.#sheet || this.#sheet.childElementCount > 0) {
        return;
      }
      // The user may have typed before this script was loaded (early-input.js).
      this.#written ||= this.#field.hasAttribute("data-early-input");
      this.#field.addEventListener("input", () => this.#typed());
      // The text must not be sent after the user has left the field: it would replace what a button does to it, such as a merge.
      this.#field.addEventListener("change", () => this.#endPause());
      this.#field.addEventListener("blur", () => this.#pause && this.#tell());
      this.#field.addEventListener("compositionstart", () => this.toggleAttribute("data-composing", true));
      this.#field.addEventListener("compositionend", () => this.toggleAttribute("data-composing", false));
      this.#field.addEventListener("scroll", () => this.#show());
      this.#field.addEventListener("focus", () => this.#begin(), { once: true });
      // The shortcuts for saving and cancelling work in every field of the form.
      this.#form = this.closest("form") ?? this;
      this.#form.addEventListener("keydown", this.#keys);
      this.addEventListener("click", (event) => {
        if (event.target.closest("[data-format]")) {
          this.format();
        }
      });
      document.addEventListener("selectionchange", this.#moves);
      this.#draw();
      // Also before the focus: WebKit restores the earlier place of the cursor after that event.
      this.#begin();
    }

    // Browsers put the cursor at the end of the text and scroll there on focus. Moves it to the start, unless the user has moved it.
    #begin() {
      const end = this.#field.value.length;
      if (!this.#written && !this.#field.hasOwnCursor && this.#field.selectionStart === end && this.#field.selectionEnd === end) {
        this.#field.setSelectionRange(0, 0);
        requestAnimationFrame(() => {
          this.#field.scrollTop = 0;
          this.#sheet.parentElement.scrollTop = 0;
        });
      }
    }

    disconnectedCallback() {
      this.#endPause();
      document.removeEventListener("selectionchange", this.#moves);
      this.#form?.removeEventListener("keydown", this.#keys);
    }

    attributeChangedCallback() {
      if (this.#sheet) {
        // Draws in the next frame, because the same response of the node can still change the text.
        requestAnimationFrame(() => this.#draw());
      }
    }

    format() {
      try {
        const laidOut = webetcdFormat(this.#field.value);
        this.#field.focus();
        if (laidOut !== this.#field.value) {
          webetcdTyping.type(this.#field, laidOut, 0, this.#field.value.length);
          this.#field.setSelectionRange(0, 0);
          this.#tell();
        }
      } catch { /* The node reports the error. */
        this.#tell();
      }
    }

    #typed() {
      this.#written = true;
      this.#draw();
      this.#endPause();
      if (this.#field.value.length <= mostTold) {
        this.#pause = setTimeout(() => this.#tell(), pauseMs);
      }
    }

    // Sends the text to the node, as when the field loses the focus. The response has the errors.
    #tell() {
      this.#field.dispatchEvent(new Event("change", { bubbles: true }));
    }

    #endPause() {
      clearTimeout(this.#pause);
      this.#pause = 0;
    }

    #pressed(event) {
      const inText = event.target === this.#field;
      if (event.key === "Escape") {
        event.preventDefault();
        if (inText) {
          // From here, Tab leaves the editor.
          this.querySelector(".editor__foot").focus();
        } else {
          webetcdForms.sendTyped();
          webetcdWait.until(() => !this.isConnected);
          this.dispatchEvent(new Event("cancel"));
        }
      } else if (["s", "enter"].includes(webetcdKeyboard.shortcut(event))) {
        event.preventDefault();
        this.closest("form")?.requestSubmit();
      } else if (inText && webetcdTyping.press(this.#field, event, this.dataset.language)) {
        event.preventDefault();
      }
    }

    #draw() {
      const text = this.#field.value;
      this.#lines.take(text, this.dataset.language ?? "");
      // A plain text has no colours, and wraps.
      const plain = this.#lines.hasLongLine;
      this.toggleAttribute("data-plain", plain);
      this.toggleAttribute("data-long", !plain && text.length > mostDrawn);
      const digits = String(this.#lines.length).length;
      if (digits !== this.#digits) {
        this.#digits = digits;
        this.style.setProperty("--digits", digits);
      }
      this.#show();
    }

    #show() {
      const isLong = this.hasAttribute("data-long");
      const from = isLong ? Math.floor(this.#field.scrollTop / linePixels) : 0;
      const to = isLong ? from + Math.ceil(this.#field.clientHeight / linePixels) + 1 : this.#lines.length;
      const rows = this.hasAttribute("data-plain") ? [] : this.#lines.rows(from, to, Number(this.dataset.problemLine ?? 0));
      this.#sheet.style.transform = isLong ? `translate(${-this.#field.scrollLeft}px, ${from * linePixels - this.#field.scrollTop}px)` : "";
      let first = 0;
      while (first < rows.length && rows[first] === this.#rows[first]) {
        first++;
      }
      if (first < rows.length || rows.length !== this.#rows.length) {
        const kept = new Set(rows);
        this.#rows.filter((row) => !kept.has(row)).forEach((row) => row.remove());
        // Rows that are already in place stay.
        let next = this.#sheet.children[first] ?? null;
        for (const row of rows.slice(first)) {
          if (row === next) {
            next = next.nextElementSibling;
          } else {
            this.#sheet.insertBefore(row, next);
          }
        }
        this.#rows = rows;
      }
    }

    #showPartner() {
      if (!CSS.highlights || typeof Highlight !== "function") {
        return;
      }
      const found = this.hasAttribute("data-plain") || this.#field.selectionStart !== this.#field.selectionEnd ? null : webetcdTyping.partner(this.#field.value, this.#field.selectionStart);
      CSS.highlights.set("partner", new Highlight(...(found ?? []).map((at) => this.#lines.rangeAt(at)).filter(Boolean)));
    }
  });
})();
