/**
 * Describes what a third-party lesson can do to the user's machine. It only searches text, so it can miss
 * things. Pure.
 */
import { describeDriver, type LabPlan } from '@kubelab/lab/plan';

export type Driver = LabPlan['driver'];

export interface LessonFiles {
  readonly title: string;
  readonly folder: string;
  readonly files: Iterable<readonly [name: string, text: string]>;
}

const FINDINGS_MAX = 12;
/** Matches the rest of `key: true` in YAML, in JSON, and in JSON that is quoted for a shell. */
const IS_TRUE = /["'\\]{0,4}\s{0,20}[:=]\s{0,40}(?:true|yes|on|y)\b/.source;
const PRIVILEGES: readonly (readonly [RegExp, string])[] = [
  [
    new RegExp(`\\bprivileged${IS_TRUE}|--privileged\\b(?!=false)|--profile[= ]sysadmin`, 'i'),
    'a privileged pod',
  ],
  [new RegExp(`\\bhostPID${IS_TRUE}`, 'i'), "a pod that sees the node's processes (hostPID)"],
  [new RegExp(`\\bhostIPC${IS_TRUE}`, 'i'), "a pod that shares the node's IPC namespace (hostIPC)"],
  [new RegExp(`\\bhostNetwork${IS_TRUE}`, 'i'), "a pod on the node's network (hostNetwork)"],
  [
    /\b(?:CAP_)?(?:SYS_(?:ADMIN|MODULE|RAWIO|PTRACE|BOOT|TIME)|DAC_READ_SEARCH)\b|\badd["'\\]{0,4}:[\s["'\\-]{1,60}ALL\b/,
    'a pod with added kernel capabilities',
  ],
  [/\bdebug\b[^\n]{0,100}\bnodes?\//, "a debug pod with the node's file system (kubectl debug node)"],
];
const HOST_PATH = /\bhostPath["'\\]{0,4}[ \t]{0,20}:/g;
const PATH_FIELD = /\bpath["'\\]{0,4}\s{0,20}:\s{0,40}["'\\]{0,4}([^\s"'\\,}]+)/;
const PATH_FIELD_DISTANCE = 400;

const ABILITIES: Readonly<Record<Driver, readonly string[]>> = {
  netns: [
    "Its scripts run as root on the lab's nodes and as cluster administrator.",
    "The nodes share this machine's kernel and can read its program folders, such as /usr/bin, but not your other files.",
    'This is not a sandbox: through a privileged pod or a hostPath volume, a lesson can become root on this machine.',
    'It can then read or change any of your files.',
    'It can also reach the internet and your local network.',
  ],
  docker: [
    "Its scripts run as root in the lab's node containers and as cluster administrator.",
    'Your files are not mounted in the nodes, but the nodes have access to the kernel and the disks of the Docker host.',
    'This is not a sandbox: through a privileged pod or a hostPath volume, a lesson can become root on the Docker host.',
    'That is this machine, or a virtual machine (as with Docker Desktop) that has the folders you share with it.',
    "On nodes with systemd, it can do the same through crictl or the kubelet's unit.",
    'It can also reach the internet and your local network.',
  ],
  hollow: [
    'Its scripts are not run, and its pods start no containers.',
    'Commands that you copy from the lesson run in your own terminal, with your permissions, so read them first.',
  ],
};

/**
 * Returns the notice that is shown before the consent prompt. LEARN-5: a lesson cannot inject control
 * characters or line breaks into it.
 */
export function riskNotice(lessons: readonly LessonFiles[], driver: Driver): string {
  const described = lessons.flatMap(({ title, folder, files }) => {
    const findings = findRisks(files);
    const more = findings.length - FINDINGS_MAX;
    return [
      `  "${oneLine(title, 70)}" in ${oneLine(folder, 300)}`,
      ...findings.slice(0, FINDINGS_MAX).map((finding) => `    - contains ${finding}`),
      ...(more > 0 ? [`    - and ${more} more`] : []),
    ];
  });
  return [
    `${lessons.length === 1 ? 'This lesson is' : 'These lessons are'} not part of kubelab:`,
    ...described,
    `What a lesson can do with the ${driver} driver:`,
    ...ABILITIES[driver].map((sentence) => `  ${sentence}`),
    ...(!describeDriver(driver).hasContainers
      ? []
      : [
          'kubelab searches the files for privileged pods and host paths, but scripts can hide or download them.',
        ]),
  ].join('\n');
}

/** Lists each finding once, with the first file that contains it. Privileges come before host paths. */
export function findRisks(files: LessonFiles['files']): string[] {
  const privileges = new Map<string, string>();
  const paths = new Map<string, string>();
  for (const [name, text] of files) {
    const note = (found: Map<string, string>, what: string) => found.set(what, found.get(what) ?? name);
    for (const [pattern, what] of PRIVILEGES) if (pattern.test(text)) note(privileges, what);
    for (const { index } of text.matchAll(HOST_PATH)) {
      const path = PATH_FIELD.exec(text.slice(index, index + PATH_FIELD_DISTANCE))?.[1];
      note(paths, path === undefined ? 'a hostPath volume' : `the host path ${oneLine(path, 80)}`);
    }
  }
  return [...privileges, ...paths].map(([what, name]) => `${what}, in ${oneLine(name, 80)}`);
}

/**
 * Replaces control characters, including those that reverse or hide text. If the result is longer than
 * `lengthMax`, replaces its middle with an ellipsis.
 */
export function oneLine(text: string, lengthMax = Infinity): string {
  const line = text.replaceAll(/\p{C}/gu, '?').replaceAll(/\s+/g, ' ');
  return line.length <= lengthMax
    ? line
    : `${line.slice(0, lengthMax / 2)}…${line.slice(-lengthMax / 2)}`.toWellFormed();
}
