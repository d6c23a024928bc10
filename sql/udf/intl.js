// This script evaluates to a function that defines Intl.DateTimeFormat and the toLocale methods of Date.
// Full locale data would take megabytes, so it has the usual formats of a few locales. Any other
// request throws, because a text that only resembles that of a browser would go unnoticed.
(/** @type {(zone: string, time: number) => number | undefined} */ zoneOffset) => {
  /** @typedef {Record<string, any>} Options */
  /** @typedef {{type: string, value: string}} Part */

  // A letter of a pattern stands for a field. In a date, a capital letter always has two digits.
  const FIELDS = {
    w: 'weekday',
    y: 'year',
    m: 'month',
    d: 'day',
    h: 'hour',
    i: 'minute',
    s: 'second',
    p: 'dayPeriod',
    z: 'timeZoneName',
  };
  // The patterns of each locale by the fields that they show. "named" is for a month in words.
  const AMERICAN = { ymd: 'm d, y', md: 'm d', ym: 'm y', wymd: 'w, m d, y', wmd: 'w, m d' };
  const LOCALES = {
    'en-US': {
      dates: { ymd: 'm/d/y', md: 'm/d', ym: 'm/y', wymd: 'w, m/d/y' },
      named: AMERICAN,
      periods: ['AM', 'PM'],
      twelve: true,
    },
    'en-CA': {
      dates: { ymd: 'y-M-D', ym: 'y-M' },
      named: AMERICAN,
      periods: ['a.m.', 'p.m.'],
      twelve: true,
    },
    'en-GB': {
      dates: { ymd: 'D/M/y', md: 'D/M', ym: 'M/y', wymd: 'w, D/M/y' },
      named: { ymd: 'd m y', md: 'd m', ym: 'm y' },
      periods: ['am', 'pm'],
    },
    'de-DE': { dates: { ymd: 'd.m.y' }, afterHour: ' Uhr' },
    'fr-FR': { dates: { ymd: 'D/M/y' }, afterHour: ' h', beforeTime: ' ' },
    'it-IT': { dates: { ymd: 'D/M/y' } },
    'sv-SE': { dates: { ymd: 'y-M-D', ym: 'y-M' }, beforeTime: ' ' },
  };
  const MONTHS =
    'January February March April May June July August September October November December';
  const WEEKDAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday';

  const DIGITS = ['numeric', '2-digit'];
  const WORDS = ['long', 'short'];
  const ALLOWED = {
    weekday: WORDS,
    year: DIGITS,
    month: [...DIGITS, ...WORDS],
    day: DIGITS,
    hour: DIGITS,
    minute: DIGITS,
    second: DIGITS,
    hour12: [true, false],
    hourCycle: ['h12', 'h23'],
    timeZoneName: ['longOffset', 'shortOffset'],
  };

  /** @param {string} what @param {string} instead */
  const unsupported = (what, instead) => new RangeError(`${what} is not supported; use ${instead}`);
  /** @param {number} n */
  const twoDigits = (n) => `${n % 100}`.padStart(2, '0');
  /** Returns those of the letters whose fields are asked for. @param {Options} o @param {string} letters */
  const asked = (o, letters) => [...letters].filter((letter) => o[FIELDS[letter]]).join('');

  /** @param {string | string[] | undefined} locales */
  const findLocale = (locales) => {
    const tag = `${[locales].flat()[0] ?? 'default'}`;
    const prefix = tag === 'default' ? '' : `${tag.toLowerCase()}-`;
    const found = Object.keys(LOCALES).find((name) => `${name.toLowerCase()}-`.startsWith(prefix));
    if (!found) throw unsupported(`the locale ${tag}`, `one of ${Object.keys(LOCALES).join(', ')}`);
    return found;
  };

  /**
   * Checks the arguments of a format, and fills in the defaults.
   * @param {string | string[] | undefined} locales
   * @param {Options | undefined} options
   * @param {string} needed the fields of which the format needs at least one
   * @param {string} defaults the fields that the format gets otherwise
   * @returns {Options}
   */
  const resolve = (locales, options, needed, defaults) => {
    const { timeZone = 'UTC', ...o } = options ?? {};
    for (const [name, value] of Object.entries(o)) {
      if (value === undefined || ALLOWED[name]?.includes(value)) continue;
      const instead = ALLOWED[name] ?? ['timeZone', ...Object.keys(ALLOWED)];
      throw unsupported(`the option ${name}: ${value}`, `one of ${instead.join(', ')}`);
    }
    if (zoneOffset(`${timeZone}`, 0) === undefined) {
      throw new RangeError(`the time zone ${timeZone} is unknown; use a name such as Europe/Rome`);
    }
    if (!asked(o, needed)) for (const letter of defaults) o[FIELDS[letter]] = 'numeric';
    const locale = findLocale(locales);
    const { twelve = false, named } = LOCALES[locale];
    o.hour12 ??= o.hourCycle ? o.hourCycle === 'h12' : twelve;
    if (!named && (o.weekday || WORDS.includes(o.month) || o.hour12 || o.timeZoneName)) {
      throw unsupported(`a name or a 12-hour clock in ${locale}`, 'numbers, or the locale en-US');
    }
    return { ...o, locale, timeZone: `${timeZone}` };
  };

  /** @param {Options} o @returns {string} */
  const patternOf = (o) => {
    const { dates, named, beforeTime = ', ' } = LOCALES[o.locale];
    const dateFields = asked(o, 'wymd');
    const date =
      dateFields.length < 2 ? dateFields : (WORDS.includes(o.month) ? named : dates)[dateFields];
    let time = [...asked(o, 'his')].join(':');
    if (date === undefined || time === 'h:s') {
      throw unsupported(
        `this choice of fields in ${o.locale}`,
        'a whole date, or one field at a time',
      );
    }
    if (o.hour && o.hour12) time += ' p';
    if (o.timeZoneName) time += time ? ' z' : 'z';
    if (!date || !time) return date + time;
    if (date === 'w' && (o.minute || (o.hour && o.hour12))) return `w ${time}`;
    return date + (o.month === 'long' ? ' at ' : beforeTime) + time;
  };

  /** @param {number} offset in milliseconds @param {boolean} long */
  const offsetText = (offset, long) => {
    const total = Math.round(Math.abs(offset) / 60000);
    const hours = Math.floor(total / 60);
    const minutes = long || total % 60 ? `:${twoDigits(total % 60)}` : '';
    return `GMT${offset < 0 ? '-' : '+'}${long ? twoDigits(hours) : hours}${minutes}`;
  };

  /** Returns the numbers and names of all fields by their letters. @param {Options} o @param {number} time */
  const fieldsAt = (o, time) => {
    const offset = zoneOffset(o.timeZone, time);
    const local = new Date(time + offset);
    if (Number.isNaN(local.getTime()))
      throw new RangeError('Invalid time value; pass a Date or milliseconds');
    /** @param {string} names @param {number} index @param {string} style */
    const word = (names, index, style) => {
      const name = names.split(' ')[index];
      return style === 'long'
        ? name
        : name.slice(0, name === 'September' && o.locale === 'en-GB' ? 4 : 3);
    };
    const [month, hour] = [local.getUTCMonth(), local.getUTCHours()];
    return {
      w: o.weekday && word(WEEKDAYS, local.getUTCDay(), o.weekday),
      y: local.getUTCFullYear(),
      m: WORDS.includes(o.month) ? word(MONTHS, month, o.month) : month + 1,
      d: local.getUTCDate(),
      h: o.hour12 ? hour % 12 || 12 : twoDigits(hour),
      i: o.hour || o.second ? twoDigits(local.getUTCMinutes()) : local.getUTCMinutes(),
      s: o.minute ? twoDigits(local.getUTCSeconds()) : local.getUTCSeconds(),
      p: LOCALES[o.locale].periods?.[hour < 12 ? 0 : 1],
      z: o.timeZoneName && offsetText(offset, o.timeZoneName === 'longOffset'),
    };
  };

  /** @param {Options} o @param {Date | number} date @returns {Part[]} */
  const partsOf = (o, date = Date.now()) => {
    const fields = fieldsAt(o, Number(date));
    const parts = [];
    for (const letter of patternOf(o)) {
      const [type, field] = [FIELDS[letter.toLowerCase()], fields[letter.toLowerCase()]];
      const padded = o[type] === '2-digit' || !(letter in FIELDS);
      if (type) parts.push({ type, value: padded ? twoDigits(field) : `${field}` });
      else if (parts.at(-1).type === 'literal') parts.at(-1).value += letter;
      else parts.push({ type: 'literal', value: letter });
    }
    const { afterHour } = LOCALES[o.locale];
    if (afterHour && parts.at(-1).type === 'hour')
      parts.push({ type: 'literal', value: afterHour });
    return parts;
  };
  /** @param {Options} o @param {Date | number} [date] */
  const textOf = (o, date) => partsOf(o, date).reduce((text, part) => text + part.value, '');

  /** Works with and without new. @param {string | string[]} [locales] @param {Options} [options] */
  function DateTimeFormat(locales, options) {
    const o = resolve(locales, options, 'wymdhis', 'ymd');
    return {
      __proto__: DateTimeFormat.prototype,
      format: textOf.bind(null, o),
      formatToParts: partsOf.bind(null, o),
      resolvedOptions: () => ({ ...o }),
    };
  }

  /** @param {string} needed @param {string} defaults */
  const localeMethod = (needed, defaults) =>
    function (/** @type {string | string[]} */ locales, /** @type {Options} */ options) {
      return Number.isNaN(this.getTime())
        ? 'Invalid Date'
        : textOf(resolve(locales, options, needed, defaults), this);
    };
  Date.prototype.toLocaleString = localeMethod('wymdhis', 'ymdhis');
  Date.prototype.toLocaleDateString = localeMethod('wymd', 'ymd');
  Date.prototype.toLocaleTimeString = localeMethod('his', 'his');

  Number.prototype.toLocaleString = function (/** @type {unknown[]} */ ...args) {
    if (args.length > 0) throw unsupported('formatting a number for a locale', 'toFixed');
    return this.toString();
  };

  const value = { DateTimeFormat };
  for (const name of 'Collator ListFormat Locale NumberFormat PluralRules RelativeTimeFormat'.split(
    ' ',
  )) {
    value[name] = function () {
      throw unsupported(
        `Intl.${name}`,
        'plain code such as toFixed, because Intl has only DateTimeFormat',
      );
    };
  }
  Object.defineProperty(globalThis, 'Intl', { value, writable: true, configurable: true });
};
