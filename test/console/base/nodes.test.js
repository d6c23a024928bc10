import { deepEqual, equal, match } from 'node:assert/strict';
import { inPage, test } from '../console.js';

test('what a device sent is text, whatever it holds', async () => {
  const got = await inPage(async (load) => {
    const { h, visible } = await load('base/nodes.js');
    const main = document.querySelector('main') ?? document.body;
    main.append(h('p', { title: 'a\u202eb' }, '<img src=x onerror=alert(1)>', '\u0000\u202e', '\ud800'), h('p', {}, '__proto__', null, false, 0));
    return { html: main.querySelectorAll('img').length, text: main.textContent, title: main.querySelector('p')?.title, long: visible('x'.repeat(1 << 20)).slice(-50), emoji: visible('é 漢 🌡\tz') };
  });
  equal(got.html, 0);
  equal(got.text, '<img src=x onerror=alert(1)>\u2400‹U+202E›‹U+D800›__proto__0');
  equal(got.title, 'a‹U+202E›b');
  match(got.long, /truncated from 1,048,576 characters/);
  equal(got.emoji, 'é 漢 🌡\tz');
});

test('drawing keeps nodes, focus and typed text', async () => {
  const got = await inPage(async (load) => {
    const { draw, h } = await load('base/nodes.js');
    const main = document.querySelector('main') ?? document.body;
    const clicks = /** @type {string[]} */ ([]);
    const show = (/** @type {string[]} */ ids) => draw(main, () => ids.map((id) => h('p', { key: id, click: () => clicks.push(id + ids.length) }, id, h('input', { 'aria-label': id }))));
    const texts = () => [...main.children].map((c) => c.textContent).join('');
    const order = [];
    show(['a', 'b', 'c']);
    const c = main.children[2], input = /** @type {HTMLInputElement} */ (c.querySelector('input'));
    input.focus();
    input.value = 'typed';
    for (const ids of [['b', 'c'], ['x', 'b', 'c', 'a'], ['c', 'b'], ['z', 'c', 'y'], ['c']]) {
      show(ids);
      order.push(texts());
    }
    c.dispatchEvent(new Event('click'));
    return { order, same: main.firstChild === c, typed: input.value, focused: document.activeElement === input, clicks };
  });
  deepEqual(got, { order: ['bc', 'xbca', 'cb', 'zcy', 'c'], same: true, typed: 'typed', focused: true, clicks: ['c1'] });
});

test('a node made outside of a drawing stays itself, wherever it is put', async () => {
  const got = await inPage(async (load) => {
    const { draw, h, keep } = await load('base/nodes.js');
    const main = document.querySelector('main') ?? document.body;
    const own = h('textarea', {}, 'text');
    let later = /** @type {Element | null} */ (null);
    const show = (/** @type {boolean} */ first) => draw(main, () => [first && h('textarea', {}, 'drawn'), h('div', { class: first ? 'one' : 'two' }, 'before', own), later ??= keep(() => h('b', {}, 'kept'))]);
    show(true);
    own.focus();
    const div = main.querySelector('div');
    for (const first of [false, true, false]) show(first);
    return { same: main.querySelector('textarea') === own, focused: document.activeElement === own, div: main.querySelector('div') === div && div?.className, kept: main.lastChild === later, text: main.textContent };
  });
  deepEqual(got, { same: true, focused: true, div: 'two', kept: true, text: 'beforetextkept' });
});

test('attributes, styles, listeners and values follow the drawing', async () => {
  const got = await inPage(async (load) => {
    const { draw, h } = await load('base/nodes.js');
    const main = document.querySelector('main') ?? document.body;
    const seen = /** @type {string[]} */ ([]);
    const out = /** @type {unknown[]} */ ([]);
    const show = (/** @type {any} */ attributes) => {
      draw(main, () => h('select', attributes, h('option', { value: 'a' }, 'a'), h('option', { value: 'b' }, 'b')));
      const node = /** @type {HTMLSelectElement} */ (main.firstChild);
      node.dispatchEvent(new Event('input'));
      out.push([node.value, node.disabled, node.className, node.style.left, node.style.getPropertyValue('--x'), node.getAttribute('aria-busy')]);
    };
    show({ value: 'b', disabled: true, style: { left: '3px', '--x': 1 }, input: () => seen.push('1') });
    show({ value: 'b', class: 'k', style: { '--x': 2 }, 'aria-busy': false, input: () => seen.push('2') });
    show({ value: 'a' });
    return { out, seen };
  });
  deepEqual(got, { out: [['b', true, '', '3px', '1', null], ['b', false, 'k', '', '2', 'false'], ['a', false, '', '', '', null]], seen: ['1', '2'] });
});

test('any order becomes any other', async () => {
  const wrong = await inPage(async (load) => {
    const { draw, h } = await load('base/nodes.js');
    const main = document.querySelector('main') ?? document.body;
    let seed = 7;
    const roll = (/** @type {number} */ n) => (seed = (seed * 48271) % 2147483647) % n;
    const own = [h('hr'), h('hr')];
    for (let i = 0; i < 2000; i++) {
      const ids = Array.from({ length: 8 }, (_, n) => n).filter(() => roll(3)).sort(() => roll(2) - 0.5);
      const next = () => ids.map((n) => (n < 2 ? own[n] : n < 4 ? `t${n}` : n < 6 ? h('i', {}, `i${n}`) : h('b', { key: n }, `b${n}`)));
      const want = ids.map((n) => (n < 2 ? '-' : n < 4 ? `t${n}` : n < 6 ? `i${n}` : `b${n}`)).join();
      draw(main, next, i % 2 > 0);
      const got = [...main.childNodes].map((c) => (c.nodeName === 'HR' ? '-' : c.textContent)).join();
      if (got !== want) return `${i}: ${got} in place of ${want}`;
    }
    return '';
  });
  equal(wrong, '');
});
