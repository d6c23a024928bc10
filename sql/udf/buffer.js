// This script defines the class Buffer of Node.js, which ChirpStack gives to its codecs. It runs after
// base64.js.
(() => {
  const { atob, btoa } = globalThis; // the user's code may replace them

  /** @typedef {{ encode: (text: string) => number[], decode: (bytes: number[]) => string }} Encoding */

  /** @param {string} text */
  const codes = (text) => text.split('').map((c) => c.charCodeAt(0));
  /** @param {number[]} list */
  const characters = (list) => list.map((code) => String.fromCharCode(code)).join('');
  /** @param {number} byte */
  const hex = (byte) => byte.toString(16).padStart(2, '0');

  /** Reads pairs of hexadecimal digits up to the first other character. @param {string} text */
  const fromHex = (text) => {
    const bytes = [];
    for (let i = 0; i + 1 < text.length; i += 2) {
      const byte = parseInt(text[i], 16) * 16 + parseInt(text[i + 1], 16);
      if (Number.isNaN(byte)) break;
      bytes.push(byte);
    }
    return bytes;
  };

  /** Replaces each invalid sequence by U+FFFD. @param {number[]} bytes */
  const fromUTF8 = (bytes) => {
    let text = '';
    for (let from = 0, to = 1; from < bytes.length; from = to++) {
      const length = Math.clz32(~bytes[from] << 24);
      while (to < from + length && bytes[to] >> 6 === 2) to++;
      try {
        text += decodeURIComponent(`%${bytes.slice(from, to).map(hex).join('%')}`);
      } catch {
        text += '\ufffd';
      }
    }
    return text;
  };

  /** @type {Record<string, Encoding>} */
  const ENCODINGS = {
    utf8: { encode: (text) => codes(unescape(encodeURIComponent(text))), decode: fromUTF8 },
    hex: { encode: fromHex, decode: (bytes) => bytes.map(hex).join('') },
    latin1: { encode: codes, decode: characters },
    binary: { encode: codes, decode: characters },
    ascii: { encode: codes, decode: (bytes) => characters(bytes.map((byte) => byte & 127)) },
    base64: {
      encode: (text) => codes(atob(text.replaceAll('-', '+').replaceAll('_', '/'))),
      decode: (bytes) => btoa(characters(bytes)),
    },
  };

  /** @param {string} [name] */
  const encodingOf = (name) => {
    const found = ENCODINGS[`${name ?? 'utf8'}`.toLowerCase().replace('-', '')];
    if (!found) throw new TypeError(`Buffer does not support the encoding ${name}`);
    return found;
  };

  /** Old code calls Buffer without new, which a class would refuse. @param {any} value @param {any[]} rest */
  function Buffer(value, ...rest) {
    const args = typeof value === 'string' ? [encodingOf(rest[0]).encode(value)] : [value, ...rest];
    return Reflect.construct(Uint8Array, args, Buffer);
  }

  /** Returns a view of some bytes. @param {Uint8Array} b @param {number} offset @param {number} size */
  const view = (b, offset, size) => {
    if (!(offset >= 0 && offset + size <= b.length)) {
      throw new RangeError(
        `a Buffer of length ${b.length} has no ${size} bytes at offset ${offset}`,
      );
    }
    return new DataView(b.buffer, b.byteOffset + offset, size);
  };

  /** @type {Record<string, (this: any, ...args: any[]) => unknown>} */
  const methods = {
    slice: Uint8Array.prototype.subarray,
    toString(encoding, start, end) {
      return encodingOf(encoding).decode([...this.subarray(start, end)]);
    },
    toJSON() {
      return { type: 'Buffer', data: [...this] };
    },
    equals(other) {
      return this.join() === other.join();
    },
    copy(target, at = 0, start = 0, end = this.length) {
      const part = this.subarray(start, Math.min(end, start + target.length - at));
      target.set(part, at);
      return part.length;
    },
  };

  const SIZES = { Int8: 1, Int16: 2, Int32: 4, BigInt64: 8, Float32: 4, Float64: 8 };
  for (const order of ['BE', 'LE']) {
    const little = order === 'LE';
    for (const int of ['Int', 'UInt', 'Uint']) {
      for (const [signed, size] of Object.entries(SIZES)) {
        const type = int === 'Int' ? signed : signed.replace('Int', 'Uint');
        const stem = { Float32: 'Float', Float64: 'Double' }[signed] ?? signed.replace('Int', int);
        const name = size === 1 ? stem : stem + order;
        methods[`read${name}`] = function (offset = 0) {
          return view(this, offset, size)[`get${type}`](0, little);
        };
        methods[`write${name}`] = function (value, offset = 0) {
          view(this, offset, size)[`set${type}`](0, value, little);
          return offset + size;
        };
      }
      methods[`read${int}${order}`] = function (offset, size) {
        const bytes = view(this, offset, size);
        let n = 0;
        for (let i = 0; i < size; i++) n = n * 256 + bytes.getUint8(little ? size - 1 - i : i);
        return int === 'Int' && n >= 256 ** size / 2 ? n - 256 ** size : n;
      };
    }
  }
  for (const [name, value] of Object.entries(methods)) {
    Object.defineProperty(Buffer.prototype, name, { value, writable: true, configurable: true });
  }

  Object.assign(Buffer, {
    from: (/** @type {any} */ value, /** @type {any[]} */ ...rest) => {
      if (typeof value !== 'string' && Object(value) !== value) {
        throw new TypeError(`Buffer.from needs a string or an array, but got ${value}`);
      }
      return Buffer(value.type === 'Buffer' ? value.data : value, ...rest);
    },
    alloc: (/** @type {number} */ size, byte = 0) => Buffer(size).fill(byte),
    allocUnsafe: Buffer,
    isBuffer: (/** @type {unknown} */ value) => value instanceof Buffer,
    byteLength: (/** @type {any} */ value, encoding = 'utf8') => Buffer(value, encoding).length,
    concat: (/** @type {Uint8Array[]} */ list, /** @type {number | undefined} */ length) => {
      const bytes = list.flatMap((b) => [...b]);
      bytes.length = length ?? bytes.length;
      return Buffer(bytes);
    },
  });
  Object.setPrototypeOf(Buffer, Uint8Array);
  Object.setPrototypeOf(Buffer.prototype, Uint8Array.prototype);
  Object.getPrototypeOf(globalThis).Buffer = Buffer; // inherited for the same reason as atob
})();
