/** Parses `index.json` and `structure.json`, which use Killercoda's format. Pure. */

const STEPS_MAX = 100;

/**
 * The intro, a step or the finish. All fields after the title are file paths, relative to the lesson's
 * folder.
 */
export interface Page {
  readonly kind: 'intro' | 'step' | 'finish';
  readonly title: string;
  readonly text: string | undefined;
  readonly background: string | undefined;
  readonly foreground: string | undefined;
  readonly verify: string | undefined;
  readonly hint: string | undefined;
  readonly solution: string | undefined;
  readonly wrong: string | undefined;
  readonly right: string | undefined;
}

export interface Asset {
  /** The zero-based index of the target node. */
  readonly nodeIndex: number;
  /** A glob pattern, relative to the lesson's `assets` folder. */
  readonly file: string;
  readonly target: string;
  readonly chmod: string | undefined;
}

export interface Scenario {
  readonly title: string;
  readonly description: string;
  /**
   * The lesson's pages. The first is always the intro and the last is always the finish page, even if they
   * have no text. Step n is therefore `pages[n]`.
   */
  readonly pages: readonly Page[];
  readonly assets: readonly Asset[];
  /** The Killercoda cluster that the lesson was written for. If undefined, the lab is used unchanged. */
  readonly cluster: '1node' | '2nodes' | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Parses `index.json`. If a field is invalid, the error includes its name. Unknown fields are ignored,
 * because they configure Killercoda's own UI.
 */
export function parseScenario(text: string, fallbackTitle: string): Scenario {
  const top = fieldsOf(JSON.parse(text), 'the file');
  const details = fieldsOf(top.details, 'details');
  const steps = listOf(details.steps, 'details.steps');
  if (steps.length > STEPS_MAX) throw new Error(`a lesson can have at most ${STEPS_MAX} steps`);
  const hosts = fieldsOf(details.assets, 'details.assets');
  const image = lineOf(fieldsOf(top.backend, 'backend'), 'imageid', 'backend.') ?? '';
  return {
    title: lineOf(top, 'title', '') ?? fallbackTitle,
    description: lineOf(top, 'description', '') ?? '',
    pages: [
      pageOf('intro', details.intro, 'details.intro', 'Introduction'),
      ...steps.map((step, index) => pageOf('step', step, `details.steps[${index}]`, `Step ${index + 1}`)),
      pageOf('finish', details.finish, 'details.finish', 'Finish'),
    ],
    assets: Object.entries(hosts).flatMap(([host, list]) =>
      listOf(list, `details.assets.${host}`).map((each, index) =>
        assetOf(host, each, `details.assets.${host}[${index}]`),
      ),
    ),
    cluster: image.startsWith('kubernetes') ? (image.includes('1node') ? '1node' : '2nodes') : undefined,
  };
}

/** Parses `structure.json`, and returns the paths of the course's items in order. */
export function parseStructure(text: string): string[] {
  return listOf(fieldsOf(JSON.parse(text), 'the file').items, 'items').flatMap(
    (item, index) => lineOf(fieldsOf(item, `items[${index}]`), 'path', `items[${index}].`) ?? [],
  );
}

export function stepsOf({ pages }: Scenario): readonly Page[] {
  return pages.slice(1, -1);
}

function pageOf(kind: Page['kind'], value: unknown, place: string, title: string): Page {
  const fields = fieldsOf(value, place);
  const line = (name: string) => lineOf(fields, name, `${place}.`);
  const ofStep = (name: string) => (kind === 'step' ? line(name) : undefined);
  return {
    kind,
    title: line('title') ?? title,
    text: line('text'),
    // Katacoda scenarios use the names courseData and code.
    background: line('background') ?? line('courseData'),
    foreground: line('foreground') ?? line('code'),
    verify: ofStep('verify'),
    hint: ofStep('hint'),
    solution: ofStep('solution'),
    wrong: ofStep('wrong'),
    right: ofStep('right'),
  };
}

function assetOf(host: string, value: unknown, place: string): Asset {
  const fields = fieldsOf(value, place);
  const [file, target = '~', chmod] = ['file', 'target', 'chmod'].map((name) =>
    lineOf(fields, name, `${place}.`),
  );
  if (file === undefined) throw new Error(`${place}.file is missing`);
  return { nodeIndex: host === 'host02' ? 1 : 0, file, target, chmod };
}

function fieldsOf(value: unknown, place: string): Fields {
  if (value === undefined || value === null) return {};
  if (typeof value !== 'object' || Array.isArray(value)) throw new Error(`${place} is not an object`);
  return value as Fields;
}

function listOf(value: unknown, place: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) throw new Error(`${place} is not a list`);
  return value;
}

/**
 * Reads a string field as a single line. Control characters are replaced with spaces, because titles are
 * printed on terminals.
 */
function lineOf(fields: Fields, name: string, prefix: string): string | undefined {
  const value = fields[name] ?? '';
  if (typeof value !== 'string') throw new Error(`${prefix}${name} is not a string`);
  return value.replaceAll(/\p{Cc}+/gu, ' ').trim() || undefined;
}
