// The lines of an edited text, and their tokens. After a change, only the changed lines are parsed again, and following lines whose state has changed, such as in
// a multi-line string.
"use strict";
window.webetcdLines = class {
  static #longestLine = 5_000;

  #text = "";
  #lines = [];
  #language = null;
  // Number of lines from the start that are parsed.
  #known = 0;
  #longLines = 0;
  // The line that was found last, and its position in the text. The next search starts there.
  #last = { line: 0, start: 0 };

  get length() {
    return this.#lines.length;
  }

  // Whether a line is too long to be drawn.
  get hasLongLine() {
    return this.#longLines > 0;
  }

  take(text, language) {
    if (language !== this.#language) {
      this.#language = language;
      [this.#lines, this.#longLines, this.#known, this.#last] = [[], 0, 0, { line: 0, start: 0 }];
      this.#replace(0, 0, text);
    } else if (text !== this.#text) {
      const old = this.#text;
      const most = Math.min(text.length, old.length);
      const head = webetcdLines.#equalLength(most, (from, to) => text.slice(from, to) === old.slice(from, to));
      const fromEnd = (whole, from, to) => whole.slice(whole.length - to, whole.length - from);
      const tail = webetcdLines.#equalLength(most - head, (from, to) => fromEnd(text, from, to) === fromEnd(old, from, to));
      const last = this.#find(old.length - tail);
      // Found second, because the next search must start at a line that the change does not move.
      const first = this.#find(head);
      const end = last.start + this.#lines[last.line].text.length + text.length - old.length;
      this.#replace(first.line, last.line + 1, text.slice(first.start, end));
    }
    this.#text = text;
  }

  // The length of the equal part of two texts, by binary search. Browsers compare slices much faster than a script compares characters.
  static #equalLength(most, isEqual) {
    let [low, high] = [0, most];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      [low, high] = isEqual(low, middle) ? [middle, high] : [low, middle - 1];
    }
    return low;
  }

  // The line of a position, and the position at which that line starts.
  #find(at) {
    let { line, start } = this.#last;
    while (at < start) {
      start -= this.#lines[--line].text.length + 1;
    }
    while (line < this.#lines.length - 1 && at > start + this.#lines[line].text.length) {
      start += this.#lines[line++].text.length + 1;
    }
    this.#last = { line, start };
    return this.#last;
  }

  #replace(from, to, text) {
    const fresh = text.split("\n").map((line) => ({ text: line, before: undefined, after: null, parts: null, row: null }));
    const countLong = (lines) => lines.filter((line) => line.text.length > webetcdLines.#longestLine).length;
    this.#longLines += countLong(fresh) - countLong(this.#lines.slice(from, to));
    this.#lines = this.#lines.slice(0, from).concat(fresh, this.#lines.slice(to));
    this.#known = Math.min(this.#known, from);
  }

  // The elements of some lines. An unchanged line keeps its element.
  rows(from, end, wrong) {
    const to = Math.min(end, this.#lines.length);
    for (; this.#known < to; this.#known++) {
      const line = this.#lines[this.#known];
      const before = this.#known === 0 ? null : this.#lines[this.#known - 1].after;
      if (line.before !== before) {
        [line.parts, line.after] = webetcdSyntax.parts(this.#language, line.text, before);
        [line.before, line.row] = [before, null];
      }
    }
    return this.#lines.slice(from, to).map((line, index) => {
      if (!line.row) {
        line.row = document.createElement("div");
        line.row.className = "code__line";
        // A zero-width space gives empty lines their height.
        webetcdSyntax.draw(line.row, line.text ? line.parts : [["\u200B", ""]]);
      }
      const number = String(from + index + 1);
      if (line.row.dataset.line !== number) {
        line.row.dataset.line = number;
      }
      line.row.classList.toggle("code__line--wrong", from + index + 1 === wrong);
      return line.row;
    });
  }

  // The range of the character at a position. Null when its line is not shown.
  rangeAt(at) {
    const { line, start } = this.#find(at);
    const { row } = this.#lines[line];
    return row?.isConnected ? webetcdFind.rangeOf(row, at - start, 1) : null;
  }
};
