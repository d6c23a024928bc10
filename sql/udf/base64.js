// This script defines atob and btoa as browsers do. It uses no regular expressions, which would
// change RegExp.$1.
(() => {
  const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

  /** @param {string} message */
  const invalid = (message) => Object.assign(new Error(message), { name: 'InvalidCharacterError' });

  /** Decodes base64 to a string with one character for each byte. @param {unknown} value */
  const atob = (value) => {
    let text = `${value}`;
    for (const space of ' \t\n\f\r') text = text.replaceAll(space, '');
    if (text.length % 4 === 0 && text.endsWith('=')) {
      text = text.slice(0, text.endsWith('==') ? -2 : -1);
    }
    let bytes = '';
    for (let i = 0, bits = 0; i < text.length; i++) {
      const digit = DIGITS.indexOf(text[i]);
      if (digit < 0 || text.length % 4 === 1) throw invalid('the argument of atob is not base64');
      bits = (bits << 6) | digit;
      if (i % 4 > 0) bytes += String.fromCharCode((bits >> (6 - 2 * (i % 4))) & 255);
    }
    return bytes;
  };

  /** Encodes a string with one character for each byte as base64. @param {unknown} value */
  const btoa = (value) => {
    const bytes = `${value}`;
    let text = '';
    for (let i = 0; i < bytes.length; i += 3) {
      let bits = 0;
      for (let j = 0; j < 3; j++) {
        const byte = bytes.charCodeAt(i + j) || 0;
        if (byte > 255) throw invalid('the argument of btoa has a character above U+00FF');
        bits = (bits << 8) | byte;
      }
      for (let j = 0; j < 4; j++) {
        text += i + j > bytes.length ? '=' : DIGITS[(bits >> (18 - 6 * j)) & 63];
      }
    }
    return text;
  };

  // The functions are inherited. As own properties, they would make a file's own atob count as the
  // first function in that file.
  Object.setPrototypeOf(globalThis, { atob, btoa });
})();
