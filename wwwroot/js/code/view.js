// Adds line numbers, colours, folding and search to a value. The node sends plain text only.
"use strict";
(() => {
  // Lines are drawn in blocks, and coloured when they become visible, so that a value of several MB opens at once.
  const blockLines = 200;
  // Shorter values need no search and no folding.
  const longEnough = (lines) => lines.length >= 10 || lines.some((line) => line.length > 1000);
  const structured = ["json", "yaml", "xml"];
  // Wrapped lines are indented at most this far, so that they keep room in a narrow window.
  const deepestIndent = 16;
  const explained = ["json", "yaml", "toml"];
  const mostScanned = 50_000;

  const make = (name, properties, ...children) => {
    const element = Object.assign(document.createElement(name), properties);
    element.append(...children);
    return element;
  };

  customElements.define("code-view", class extends HTMLElement {
    #lines = [];
    #rows = [];
    #states = [];
    #folds = new Map();
    #folded = new Set();
    #hits = [];
    #hit = -1;
    #query = "";
    #text = null;
    #changes = new MutationObserver(() => this.#read());
    #sight = new IntersectionObserver((entries) => entries.filter((entry) => entry.isIntersecting).forEach((entry) => this.#colour(entry.target)), { rootMargin: "600px" });

    connectedCallback() {
      this.#changes.observe(this, { subtree: true, characterData: true, childList: true, attributeFilter: ["data-language"] });
      this.#read();
    }

    disconnectedCallback() {
      this.#changes.disconnect();
      this.#sight.disconnect();
    }

    // The element that the node rendered is hidden and not changed. The lines are drawn from its text.
    #read() {
      const source = this.querySelector("pre.value")?.textContent;
      const sheet = this.querySelector("code-lines");
      const language = this.dataset.language ?? "";
      if (source === undefined || !sheet || (this.#text === source && this.#language === language)) {
        return;
      }
      [this.#text, this.#language] = [source, language];
      this.#lines = source.replace(/\r?\n$/, "").split(/\r?\n/);
      this.#folded.clear();
      this.#folds = structured.includes(language) ? webetcdFolds(this.#lines) : new Map();
      this.#draw(sheet);
      this.dataset.ready = "";
    }

    #language = "";

    #draw(sheet) {
      this.#sight.disconnect();
      this.#rows = this.#lines.map((text, line) => {
        const row = make("div", { className: "code__line", textContent: text });
        row.dataset.line = line + 1;
        const indent = structured.includes(this.#language) ? Math.min(text.search(/[^ ]|$/), deepestIndent) : 0;
        if (indent > 0) {
          row.classList.add("code__line--indented");
          row.style.setProperty("--indent", `${indent + 2}ch`);
        }
        if (this.#folds.has(line)) {
          row.classList.add("code__line--folds");
        }
        return row;
      });
      this.#states = [];
      const blocks = [];
      for (let first = 0; first < this.#rows.length; first += blockLines) {
        const block = make("div", { className: "code__block" }, ...this.#rows.slice(first, first + blockLines));
        block.dataset.first = first;
        blocks.push(block);
      }
      const body = make("div", { className: "code__text", tabIndex: 0 }, ...blocks);
      body.setAttribute("role", "region");
      body.setAttribute("aria-label", this.querySelector("pre.value").getAttribute("aria-label") ?? "Value");
      body.style.setProperty("--digits", String(this.#lines.length).length);
      body.addEventListener("click", (event) => this.#clicked(event));
      sheet.replaceChildren(body);
      this.toggleAttribute("data-short", !longEnough(this.#lines) && !this.querySelector(".sheet__bar > .button"));
      const typed = this.querySelector("code-tools input:focus");
      this.querySelector("code-tools")?.replaceChildren(...(longEnough(this.#lines) ? this.#tools() : []));
      if (typed) {
        const field = this.querySelector("code-tools input");
        field?.focus({ preventScroll: true });
        field?.setSelectionRange(typed.selectionStart, typed.selectionEnd);
      }
      blocks.forEach((block) => this.#sight.observe(block));
      if (this.#query) {
        this.#search(this.#query);
      }
    }

    #colour(block) {
      this.#sight.unobserve(block);
      const first = Number(block.dataset.first);
      const last = Math.min(first + blockLines, this.#lines.length);
      for (let line = this.#states.length; line < last; line++) {
        const [parts, next] = webetcdSyntax.parts(this.#language, this.#lines[line], line === 0 ? null : this.#states[line - 1].next);
        this.#states.push({ parts, next });
      }
      for (let line = first; line < last; line++) {
        webetcdSyntax.draw(this.#rows[line], this.#states[line].parts, webetcdHints);
      }
      this.#mark();
    }

    #tools() {
      const field = make("input", { className: "input", type: "search", placeholder: "Find in value", value: this.#query, spellcheck: false, autocomplete: "off" });
      field.setAttribute("aria-label", "Find in value");
      const count = make("span", { className: "sheet__count" });
      count.setAttribute("role", "status");
      field.addEventListener("input", () => this.#search(field.value));
      field.addEventListener("keydown", (event) => {
        if (event.key === "Enter") {
          event.preventDefault();
          this.#go(event.shiftKey ? -1 : 1);
        }
      });
      const tools = [field, count];
      const toggle = (text, title, action) => {
        const made = make("button", { type: "button", className: "button button--small", textContent: text, title });
        made.setAttribute("aria-pressed", "false");
        made.addEventListener("click", () => made.setAttribute("aria-pressed", String(action())));
        tools.push(made);
      };
      if (this.#folds.size > 0) {
        toggle("Fold", "Show the outer levels only", () => this.#foldAll(this.#folded.size === 0));
      }
      this.removeAttribute("data-explained");
      if (explained.includes(this.#language) && this.#hasHints()) {
        toggle("Explain", "Show what numbers and times mean", () => this.toggleAttribute("data-explained"));
      }
      return tools;
    }

    // A long value is assumed to have hints, because splitting all its lines takes too long.
    #hasHints() {
      let state = null;
      return this.#text.length > mostScanned || this.#lines.some((line) => {
        const [parts, next] = webetcdSyntax.parts(this.#language, line, state);
        state = next;
        return parts.some(([text, kind], index) => webetcdHints(text, kind, parts, index));
      });
    }

    #clicked(event) {
      const row = event.target.closest(".code__line--folds");
      // The fold marker is between the line number and the text.
      const textStart = (style) => parseFloat(style.paddingLeft) + parseFloat(style.textIndent);
      if (row && event.target === row && event.clientX < row.getBoundingClientRect().left + textStart(getComputedStyle(row))) {
        const line = Number(row.dataset.line) - 1;
        this.#folded.has(line) ? this.#folded.delete(line) : this.#folded.add(line);
        this.#showFolds();
      }
    }

    #foldAll(fold) {
      this.#folded.clear();
      if (fold) {
        const outer = Math.min(...[...this.#folds.keys()].map((line) => webetcdSyntax.indentOf(this.#lines[line])));
        const whole = this.#language === "yaml" ? -1 : outer;
        [...this.#folds.keys()].filter((line) => webetcdSyntax.indentOf(this.#lines[line]) > whole).forEach((line) => this.#folded.add(line));
      }
      this.#showFolds();
      return fold;
    }

    #showFolds() {
      let hiddenTo = -1;
      this.#rows.forEach((row, line) => {
        row.hidden = line <= hiddenTo;
        const folded = this.#folded.has(line);
        row.classList.toggle("code__line--folded", folded);
        if (folded) {
          hiddenTo = Math.max(hiddenTo, this.#folds.get(line));
        }
      });
    }

    #search(query) {
      this.#query = query;
      // Only the shown text can be searched. The search runs again when the rest arrives.
      if (query) {
        this.#showAllButton()?.click();
      }
      this.#hits = webetcdFind.find(this.#lines, query);
      this.#hit = -1;
      if (this.#hits.length > 0) {
        this.#go(1);
      } else {
        this.#mark();
      }
    }

    #showAllButton() {
      return this.hasAttribute("data-cut") ? this.parentElement.querySelector(":scope > .value__note [data-show-all]") : null;
    }

    #go(step) {
      if (this.#hits.length === 0) {
        return;
      }
      this.#hit = (this.#hit + step + this.#hits.length) % this.#hits.length;
      const { line } = this.#hits[this.#hit];
      // Opens the folded blocks around the line.
      [...this.#folded].filter((start) => start < line && this.#folds.get(start) >= line).forEach((start) => this.#folded.delete(start));
      this.#showFolds();
      const body = this.querySelector(".code__text");
      const row = this.#rows[line];
      const offset = row.getBoundingClientRect().top - body.getBoundingClientRect().top;
      if (offset < 0 || offset > body.clientHeight - 40) {
        body.scrollTop += offset - body.clientHeight / 3;
      }
      this.#mark();
    }

    #mark() {
      const count = this.querySelector(".sheet__count");
      if (!count || (!this.#query && !count.textContent)) {
        return;
      }
      webetcdFind.mark(this.#rows, this.#hits, this.#query.length, this.#hits[this.#hit]);
      const total = this.#hits.length === webetcdFind.most ? `${webetcdFind.most}+` : this.#hits.length;
      const part = this.hasAttribute("data-cut") ? " in the shown part" : "";
      count.textContent = !this.#query ? "" : this.#hits.length === 0 ? `Not found${part}` : `${this.#hit + 1} of ${total}${part}`;
    }
  });
})();
