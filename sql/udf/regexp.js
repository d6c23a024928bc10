// This script adds RegExp.$1 and the other legacy properties that describe the last match. Replacing
// exec turns off the interpreter's fast paths, so the script runs only for code that may need it.
(() => {
  const nativeExec = RegExp.prototype.exec;
  /** @type {(string | undefined)[]} */
  let groups = [''];
  let subject = '';
  let input = '';
  let start = 0;
  let end = 0;

  // The methods test, match, matchAll, replace, search and split all call exec.
  RegExp.prototype.exec = function exec(/** @type {string} */ text) {
    const match = nativeExec.call(this, text);
    if (match) {
      groups = match.slice();
      subject = match.input;
      input = subject;
      start = match.index;
      end = start + match[0].length;
    }
    return match;
  };

  /** @param {string[]} names @param {() => string} get @param {(value: unknown) => void} set */
  const define = (names, get, set = () => {}) => {
    for (const name of names) Object.defineProperty(RegExp, name, { get, set, configurable: true });
  };
  /** @param {unknown} value */
  const setInput = (value) => {
    input = `${value}`;
  };

  define(['input', '$_'], () => input, setInput);
  define(['lastMatch', '$&'], () => subject.slice(start, end));
  define(['lastParen', '$+'], () => groups.slice(1).pop() ?? '');
  define(['leftContext', '$`'], () => subject.slice(0, start));
  define(['rightContext', "$'"], () => subject.slice(end));
  for (let i = 1; i <= 9; i++) define([`$${i}`], () => groups[i] ?? '');
})();
