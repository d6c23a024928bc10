// The part of the panel editor that chooses a map's positions and picture, and places devices on it.

import { call, path } from '../base/api.js';
import { deviceText } from '../base/labels.js';
import { h, keep } from '../base/nodes.js';
import { problem, said } from '../base/parts.js';
import { choice, entry, group } from './builder-inputs.js';
import { TWIN, pairOf, pathText } from './dashboard-query.js';
import { slug } from './dashboard-slug.js';

/** The node's limits for a picture. */
const MOST_BYTES = 512 << 10,
  MOST_PIXELS = 4096;
/** The tags for a position on the earth and on a plan, unless the user chooses others. */
const POSITION = [TWIN, 'tags', 'position'],
  PLAN = [TWIN, 'tags', 'plan'];

/** Returns a picture in base64, as a PNG or JPEG that is small enough. Drawing it also removes a photo's metadata. @param {File} file */
async function shrunk(file) {
  const pixels = await createImageBitmap(file).catch(() => {
    throw new Error('This file is not a picture that a map can show. Choose a PNG or JPEG file.');
  });
  for (
    let scale = Math.min(1, MOST_PIXELS / Math.max(pixels.width, pixels.height));
    ;
    scale *= 0.75
  ) {
    const [width, height] = [pixels.width, pixels.height].map((n) =>
      Math.max(1, Math.floor(n * scale)),
    );
    const canvas = keep(() => h('canvas', { width, height }));
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    context.fillStyle = 'white'; // a JPEG would make transparent parts black
    context.fillRect(0, 0, width, height);
    context.drawImage(pixels, 0, 0, width, height);
    for (const type of ['image/png', 'image/jpeg']) {
      const [, data] = canvas.toDataURL(type, 0.8).split(',');
      if (data.length * 0.75 <= MOST_BYTES) return data;
    }
  }
}

/**
 * @param {string} dashboard its name
 * @param {import('./builder-draft.js').Draft} draft is changed in place
 * @param {ReturnType<typeof import('./builder-sources.js').sources>} known
 * @param {() => void} changed
 */
export function mapEditor(dashboard, draft, known, changed) {
  /** @type {unknown} */
  let error = null;
  /** The device that the next click on the map places. */
  let placing = '';
  const isTag = () =>
    draft.mode === 'form' &&
    draft.form.point?.[1] === 'tags' &&
    draft.form.point[0] === TWIN &&
    !pairOf(draft.form.point);

  /** @param {() => Promise<void>} request */
  async function attempt(request) {
    error = null;
    await request().catch((e) => (error = e));
    changed();
  }

  /** Chooses the position that suits the background, unless the user has chosen another. */
  function followBackground() {
    const isPlan = draft.picture && !draft.bounds.trim();
    if (isPlan) draft.form.point = PLAN;
    else if (String(draft.form.point) === String(PLAN)) draft.form.point = undefined;
  }

  /** @param {File | undefined} file */
  const upload = (file) =>
    file &&
    attempt(async () => {
      // A new name leaves the stored panel its picture until the user saves.
      const name = `${slug(file.name.replace(/\.\w+$/, ''), '-') || 'picture'}-${Date.now().toString(36)}`;
      await call('PUT', path`dashboards/${dashboard}/pictures/${name}`, {
        body: { data: await shrunk(file) },
      });
      const isFirst = !draft.picture;
      draft.picture = name;
      if (isFirst) followBackground();
    });

  /** @param {Partial<typeof draft>} change */
  function setBackground(change) {
    Object.assign(draft, change);
    followBackground();
    changed();
  }

  return {
    complete() {
      const found = known.points();
      if (found) draft.form.point ??= found.find((p) => String(p) !== String(PLAN)) ?? POSITION;
    },
    /** Stores the position of a click in the tag of the chosen device. @param {CustomEvent} e */
    place({ detail }) {
      if (!placing || !isTag()) return;
      const id = placing;
      // A patch merges, so the members of another form of position must go.
      const cleared = Object.fromEntries(
        ['x', 'y', 'lat', 'lon', 'type', 'coordinates'].map((name) => [name, null]),
      );
      const body = draft.form.point
        ?.slice(1)
        .reduceRight((inner, name) => ({ [name]: inner }), { ...cleared, ...detail });
      placing = '';
      attempt(async () => {
        await call('PATCH', path`twins/${id}`, { body });
        said.set(`Placed ${deviceText(id)}. It appears in a few seconds.`);
      });
    },
    fields() {
      const { form, picture } = draft;
      const points = new Map(
        [...(known.points() ?? []), form.point ?? POSITION].map((p) => [
          JSON.stringify(p),
          pathText(p),
        ]),
      );
      /** @type {import('./builder-inputs.js').Option[]} */
      const devices = (known.ids() ?? []).map((id) => [id, deviceText(id)]);
      return group(
        'Map',
        draft.mode === 'form' &&
          choice('Position', JSON.stringify(form.point), [...points], (key) => {
            form.point = JSON.parse(key);
            changed();
          }),
        isTag() &&
          choice('Place a device', placing, [['', 'Choose…'], ...devices], (id) => {
            placing = id;
            changed();
          }),
        placing &&
          h(
            'small',
            { class: 'whole', role: 'status' },
            `Click its place in the preview. That sets its ${pathText(form.point ?? [])} at once.`,
          ),
        h(
          'label',
          { class: 'whole', key: 'file' },
          h('span', {}, picture ? 'Replace the picture' : 'Picture, such as a floor plan'),
          h('input', {
            type: 'file',
            accept: 'image/png,image/jpeg,image/webp',
            change: (e) => upload(e.currentTarget.files[0]),
          }),
        ),
        picture && [
          entry('Edges: south, west, north, east', draft.bounds, () => {}, {
            placeholder: 'None, for a floor plan',
            pattern: '\\s*(-?[\\d.]+\\s*,\\s*){3}-?[\\d.]+\\s*',
            change: (e) =>
              e.currentTarget.reportValidity() && setBackground({ bounds: e.currentTarget.value }),
          }),
          h(
            'button',
            {
              type: 'button',
              class: 'beside',
              click: () => setBackground({ picture: '', bounds: '' }),
            },
            'Remove picture',
          ),
        ],
        error ? h('div', { class: 'whole' }, problem(error)) : null,
      );
    },
  };
}
