// This script runs before the code of a user function. It gives Date the clock of the call and the
// time zone UTC, and it evaluates to the function that finds the entry point of the user's code.
(() => {
  const now = /** @type {() => number} */ (globalThis.gemelloClock);
  delete globalThis.gemelloClock;

  const Native = Date;
  const proto = Native.prototype;
  const exec = RegExp.prototype.exec; // Date must not change RegExp.$1: see regexp.js

  /** Defines methods that are not enumerable, like built-in ones. @param {object} target @param {object} methods */
  const define = (target, methods) => {
    for (const [name, value] of Object.entries(methods)) {
      Object.defineProperty(target, name, { value, writable: true, configurable: true });
    }
  };

  for (const part of [
    'FullYear',
    'Month',
    'Date',
    'Day',
    'Hours',
    'Minutes',
    'Seconds',
    'Milliseconds',
  ]) {
    proto[`get${part}`] = proto[`getUTC${part}`];
    if (part !== 'Day') proto[`set${part}`] = proto[`setUTC${part}`];
  }

  /** @param {(parts: string[], date: Date) => string} format receives the weekday, day, month, year and time */
  const formatter = (format) =>
    function () {
      return Number.isNaN(this.getTime())
        ? 'Invalid Date'
        : format(this.toUTCString().replace(',', '').split(' '), this);
    };
  /** @param {string[]} parts */
  const date = ([weekday, day, month, year]) => `${weekday} ${month} ${day} ${year}`;
  /** @param {string[]} parts */
  const time = (parts) => `${parts[4]} GMT+0000 (Coordinated Universal Time)`;
  /** @param {string[]} parts @param {Date} d */
  const localeDate = (parts, d) => `${d.getUTCMonth() + 1}/${d.getUTCDate()}/${d.getUTCFullYear()}`;
  /** @param {string[]} parts @param {Date} d */
  const localeTime = (parts, d) =>
    `${d.getUTCHours() % 12 || 12}${parts[4].slice(2)} ${d.getUTCHours() < 12 ? 'AM' : 'PM'}`;

  define(proto, {
    getTimezoneOffset() {
      return Number.isNaN(this.getTime()) ? NaN : 0;
    },
    getYear() {
      return this.getUTCFullYear() - 1900;
    },
    setYear(/** @type {number} */ year) {
      return this.setUTCFullYear(year >= 0 && year < 100 ? Number(year) + 1900 : year);
    },
    toString: formatter((parts) => `${date(parts)} ${time(parts)}`),
    toDateString: formatter(date),
    toTimeString: formatter(time),
    toLocaleString: formatter((parts, d) => `${localeDate(parts, d)}, ${localeTime(parts, d)}`),
    toLocaleDateString: formatter(localeDate),
    toLocaleTimeString: formatter(localeTime),
  });

  const ISO = /^(?:\d{4}|[+-]\d{6})(?:-\d\d){0,2}(?:T[\d:.,]+)?(Z|[+-][\d:]+)?$/;

  /** Reads a text without a zone as UTC. Outside ISO 8601, the last zone in a text counts. @param {unknown} value */
  const parse = (value) => {
    const text = `${value}`;
    const iso = exec.call(ISO, text);
    return Native.parse(iso ? text + (iso[1] ? '' : 'Z') : `UTC ${text}`);
  };

  /** Converts the arguments of the Date constructor to one that involves no time zone. @param {any[]} args */
  const instant = (args) => {
    if (args.length !== 1) return args.length === 0 ? now() : Native.UTC(...args);
    let value = args[0];
    if (Object(value) === value) value = value.valueOf();
    return typeof value === 'string' || Object(value) === value ? parse(value) : value;
  };

  const UTCDate = function Date(/** @type {any[]} */ ...args) {
    return new.target
      ? Reflect.construct(Native, [instant(args)], new.target)
      : new Native(now()).toString();
  };
  UTCDate.prototype = proto;
  define(UTCDate, { now, parse, UTC: Native.UTC });
  define(proto, { constructor: UTCDate });

  // Functions are debugged in a browser, and often keep their logging.
  const ignore = () => {};
  define(globalThis, {
    Date: UTCDate,
    console: { log: ignore, info: ignore, warn: ignore, error: ignore, debug: ignore },
  });

  /** Returns a global function. A const is no property of globalThis, so this needs eval. @param {string} name */
  const declared = (name) => (0, eval)(`typeof ${name} === 'function' ? ${name} : undefined`);

  return (
    /** @type {string} */ name,
    /** @type {unknown} */ scriptValue,
    /** @type {string | undefined} */ preferred,
  ) => {
    const names = Object.keys(globalThis).filter((key) => typeof globalThis[key] === 'function');
    const alias = names.find((key) => key.toLowerCase() === name.toLowerCase());
    const codec = preferred && !alias ? declared(preferred) : undefined;
    const found = declared('main') ?? codec ?? globalThis[alias ?? names[0]] ?? scriptValue;
    if (typeof found === 'function') return found;
    try {
      return name in globalThis ? undefined : declared(name);
    } catch {
      return undefined; // the name is no identifier
    }
  };
})();
