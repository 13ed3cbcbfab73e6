// Explains numbers and times in a value: as a date, a size or a duration.
"use strict";
(() => {
  const units = [["d", 86400], ["h", 3600], ["min", 60], ["s", 1]];
  const sizes = { Ki: 1024, Mi: 1024 ** 2, Gi: 1024 ** 3, Ti: 1024 ** 4, Pi: 1024 ** 5, k: 1e3, M: 1e6, G: 1e9, T: 1e12 };

  function duration(seconds) {
    const parts = [];
    let rest = Math.round(Math.abs(seconds));
    for (const [name, size] of units) {
      if (rest >= size && parts.length < 2) {
        parts.push(`${Math.floor(rest / size)} ${name}`);
        rest %= size;
      }
    }
    return parts.join(" ") || "0 s";
  }

  function bytes(count) {
    let amount = count;
    let unit = 0;
    while (amount >= 1024 && unit < 5) {
      amount /= 1024;
      unit++;
    }
    return `${amount < 10 && unit > 0 ? amount.toFixed(1) : Math.round(amount)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][unit]}`;
  }

  function moment(milliseconds) {
    const date = new Date(milliseconds);
    const distance = (milliseconds - Date.now()) / 1000;
    return `${date.toISOString().slice(0, 19).replace("T", " ")} UTC, ${distance < 0 ? `${duration(distance)} ago` : `in ${duration(distance)}`}`;
  }

  // Unix times from 2001 to 2100, in seconds to nanoseconds.
  function unixTime(value) {
    for (const scale of [1, 1e3, 1e6, 1e9]) {
      const seconds = value / scale;
      if (seconds >= 1e9 && seconds < 4.1e9) {
        return moment(seconds * 1000);
      }
    }
    return null;
  }

  function ofNumber(value, key) {
    if (/(bytes|size|length|memory|quota)$/i.test(key) && value >= 1024) {
      return bytes(value);
    }
    if (/(ms|millis|milliseconds)$/i.test(key) && value >= 1000 && value < 1e9) {
      return duration(value / 1000);
    }
    if (/(seconds|secs?|ttl|timeout|interval|duration|period|age)$/i.test(key) && value >= 60 && value < 1e9) {
      return duration(value);
    }
    return unixTime(value);
  }

  function ofText(text, key) {
    if (/^\d{4}-\d\d-\d\dT\d\d:\d\d/.test(text) && !Number.isNaN(Date.parse(text))) {
      return moment(Date.parse(text));
    }
    const quantity = /^(\d+(?:\.\d+)?)(Ki|Mi|Gi|Ti|Pi|k|M|G|T|m)$/.exec(text);
    if (quantity?.[2] === "m") {
      return /cpu$/i.test(key) ? `${Number(quantity[1]) / 1000} CPU cores` : null;
    }
    return quantity && /(memory|storage|size|bytes|limit)$/i.test(key) ? `${(Number(quantity[1]) * sizes[quantity[2]]).toLocaleString("en")} bytes` : null;
  }

  // Explains one token. The last key before it decides how a number is read.
  window.webetcdHints = (text, kind, parts, index) => {
    if (kind !== "number" && kind !== "text") {
      return null;
    }
    const key = (parts.slice(0, index).findLast(([, other]) => other === "key")?.[0] ?? "").replace(/["']/g, "");
    const plain = text.replace(/^["']|["']$/g, "");
    return /^\d+(\.\d+)?$/.test(plain) ? ofNumber(Number(plain), key) : kind === "text" ? ofText(plain, key) : null;
  };
})();
