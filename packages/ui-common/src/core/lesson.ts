/**
 * The state of a lesson. The tutor in `packages/learn` sends it, and the dashboard's server forwards it to
 * the browser.
 */

/** Streams whose path starts with this prefix are routed to the tutor instead of the API server. */
export const LESSON_PATH = '/lesson/';
/**
 * The path at which the dashboard accepts the tutor's WebSocket. The tutor sends its access key in
 * `TUTOR_KEY_HEADER`.
 */
export const TUTOR_PATH = '/tutor';
export const TUTOR_KEY_HEADER = 'x-kubelab-key';

/** Where a lesson's terminal finds the learner's files from earlier lessons. `renew.sh` copies them there. */
export const EARLIER_FILES = '/run/lesson/earlier';

/** The only elements that a lesson's text can have. */
export const TEXT_TAGS = [
  ...'a b blockquote br code dd del details dl dt em h1 h2 h3 h4 h5 h6 hr i img kbd li'.split(' '),
  ...'ol p pre strong sub summary sup table tbody td th thead tr ul'.split(' '),
];

export type TextNode = string | TextElement;

export interface TextElement {
  readonly tag: string;
  readonly children: readonly TextNode[];
  /** The target of a link or an image. */
  readonly url?: string | undefined;
  /** The number of an ordered list's first item. */
  readonly start?: number | undefined;
  readonly language?: string | undefined;
  /**
   * The action to perform when the learner clicks a code block. `interrupt` sends Ctrl+C before it runs the
   * code.
   */
  readonly action?: 'exec' | 'interrupt' | 'copy' | undefined;
  /** The source lines that a file link points to. */
  readonly source?: { readonly path: string; readonly text: string } | undefined;
}

export function textOf(node: TextNode): string {
  return typeof node === 'string' ? node : node.children.map(textOf).join('');
}

export interface CourseRow {
  readonly name: string;
  readonly title: string;
  readonly description: string;
  readonly stepCount: number;
  readonly passedCount: number;
  /** Such a lesson runs in a second lab, which needs Docker. */
  readonly needsSystemd: boolean;
}

export interface LessonView {
  readonly course: readonly CourseRow[];
  /** Whether this lab is the one for lessons that need systemd. */
  readonly hasSystemd?: boolean;
  /** The kubeconfig for learners who use their own terminal. Only set in labs without containers. */
  readonly ownKubeconfig?: string | undefined;
  readonly current?: CurrentLesson | undefined;
  /** Why the lesson or the progress cannot be read. */
  readonly problem?: string | undefined;
}

export interface CurrentLesson {
  readonly title: string;
  /** Changes whenever a lesson begins. */
  readonly round: string;
  readonly state: 'preparing' | 'ready' | 'interrupted';
  /** One sentence for each feature that the lesson needs and the lab does not provide. */
  readonly lacks: readonly string[];
  readonly pages: readonly { readonly title: string; readonly isPassed: boolean }[];
  readonly pageIndex: number;
  readonly text: readonly TextNode[];
  /** Absent on a page without a check. */
  readonly check?: { readonly isDone: boolean; readonly found: string } | undefined;
  /** The page's hint. Absent if the page has no hint, and empty until the learner asks for it. */
  readonly hint?: readonly TextNode[] | undefined;
  readonly solution?: readonly TextNode[] | undefined;
  /** The title of the lesson that follows in the course. */
  readonly following?: string | undefined;
  /** Present if the next lesson is a third-party lesson that the user has not yet agreed to run. */
  readonly consent?: { readonly folder: string; readonly notice: string } | undefined;
}
