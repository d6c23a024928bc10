// The topics that the page knows, as a tree with one branch for each level of a topic's name.

/** @typedef {import('../api').MQTTMessage} Message */
/**
 * @typedef {object} Branch
 * @property {number} id
 * @property {string} name the last level of the topic
 * @property {string} topic
 * @property {number} level 1 for a branch at the top
 * @property {Branch | null} parent
 * @property {Map<string, Branch> | null} byName
 * @property {Branch[]} children
 * @property {boolean} sorted whether children are in order, and know their positions
 * @property {number} position among its siblings, from 1
 * @property {number} below the number of topics below the branch
 * @property {boolean} [open] undefined until the user opens or closes the branch
 * @property {Message} [message] the topic's last message
 * @property {boolean} [retained] the topic has a retained message
 */

/** The page keeps at most this many topics, and this many branches for them. */
export const MOST_TOPICS = 20_000;
const MOST_BRANCHES = 100_000;

const { compare } = new Intl.Collator('en', { numeric: true });

export class TopicTree {
  /** The number of topics with a message. */
  size = 0;
  /** Whether a topic was left out for lack of room. */
  full = false;
  #branches = 0;
  #root = this.#branch(null, '');
  #unfolded = false;
  /** @type {Branch[] | null} */
  #rows = null;

  /** @param {Branch | null} parent @param {string} name @returns {Branch} */
  #branch(parent, name) {
    return {
      id: this.#branches++,
      name,
      topic: parent?.parent ? `${parent.topic}/${name}` : name,
      level: parent ? parent.level + 1 : 0,
      parent,
      byName: null,
      children: [],
      sorted: true,
      position: 0,
      below: 0,
    };
  }

  /** Returns the branch of a topic, or of the first levels of topics. @param {string} topic */
  find(topic) {
    /** @type {Branch | undefined} */
    let at = this.#root;
    for (const name of topic.split('/')) at = at?.byName?.get(name);
    return at;
  }

  /** Makes a message the last one of its topic. @param {Message} message @param {boolean} retained */
  put(message, retained) {
    const branch = this.find(message.topic);
    const target = branch?.message ? branch : this.#add(message.topic);
    if (target) Object.assign(target, { message, retained });
  }

  /** @param {string} topic */
  #add(topic) {
    if (this.size >= MOST_TOPICS || this.#branches >= MOST_BRANCHES) {
      this.full = true;
      return null;
    }
    let at = this.#root;
    for (const name of topic.split('/')) {
      let child = at.byName?.get(name);
      if (!child) {
        child = this.#branch(at, name);
        (at.byName ??= new Map()).set(name, child);
        at.children.push(child);
        at.sorted = false;
      }
      at.below++;
      at = child;
    }
    this.size++;
    this.#rows = null;
    return at;
  }

  /** Notes that all topics but these have no retained message. @param {Set<string>} topics */
  keepRetained(topics) {
    for (const branch of this.#all()) branch.retained &&= topics.has(branch.topic);
  }

  #all() {
    const all = [this.#root];
    for (const branch of all) for (const child of branch.children) all.push(child);
    return all;
  }

  /** @param {Branch} branch */
  isOpen = (branch) => branch.children.length > 0 && (branch.open ?? this.#unfolded);

  /** @param {Branch} branch @param {boolean} open */
  setOpen(branch, open) {
    branch.open = open;
    this.#rows = null;
  }

  /** Opens or closes all branches, including those that appear later. @param {boolean} open */
  setAllOpen(open) {
    for (const branch of this.#all()) branch.open = undefined;
    this.#unfolded = open;
    this.#rows = null;
  }

  /** Opens the branches above a branch. @param {Branch} branch */
  reveal(branch) {
    for (let at = branch.parent; at; at = at.parent) this.setOpen(at, true);
  }

  /** Returns the branches that are not inside a closed branch, from top to bottom. */
  rows() {
    if (this.#rows) return this.#rows;
    /** @type {Branch[]} */
    const rows = [];
    /** @param {Branch} branch */
    const walk = (branch) => {
      if (!branch.sorted) {
        branch.children.sort((a, b) => compare(a.name, b.name));
        branch.children.forEach((child, i) => (child.position = i + 1));
        branch.sorted = true;
      }
      for (const child of branch.children) {
        rows.push(child);
        if (this.isOpen(child)) walk(child);
      }
    };
    walk(this.#root);
    return (this.#rows = rows);
  }
}
