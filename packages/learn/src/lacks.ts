/** Compares what a lesson needs with what its lab has. */
import { join } from 'node:path';
import { attempt } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { type EngineSettings, readEngineSettings } from '@kubelab/lab/folder';
import { ImageStore, normalizeImage } from '@kubelab/lab/images';
import { describeLab, LESSON_NODES } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { ADDON_PODS, type Needs, needsOf } from './core/needs.ts';
import { commandsIn } from './core/step-text.ts';
import { isFile, type Lesson, readAssets, readLessonFile } from './lesson.ts';
import type { Machine } from './machine.ts';
import { readPageText } from './page-text.ts';

/** The toolbox image, which the image server builds from the programs that are installed where it runs. */
const TOOLBOX = 'localhost/kubelab-toolbox:';
const IMAGES_MAX = 30;
const HOSTS_MAX = 10;
const REGISTRY_SECONDS = 3;
/** curl's exit codes for a proxy or host that cannot be resolved, refuses the connection, or times out. */
const CURL_NO_ANSWER = [5, 6, 7, 28, 35, 56];
const ASSET_BYTES_READ = 256 << 10;

/** Returns the lesson's requirements. Throws an error if one of its files cannot be read. */
export function requirementsOf(lesson: Lesson): Needs {
  const read = (name: string | undefined) => (name === undefined ? [] : [readLessonFile(lesson, name)]);
  const code = [
    ...lesson.pages.flatMap((page) =>
      [page.background, page.foreground, page.verify, page.solution].flatMap(read),
    ),
    ...lesson.pages.flatMap((page) => commandsIn(readPageText(lesson, page).whole, page.kind)),
    ...readAssets(lesson)
      .files.filter(({ path }) => /\.(sh|ya?ml|json)$/.test(path))
      .map(({ bytes }) => bytes.toString('utf8', 0, ASSET_BYTES_READ)),
  ];
  return needsOf(code.join('\n'), lesson.pages.flatMap(({ text }) => read(text)).join('\n'));
}

export function needsSystemd(lesson: Lesson): boolean {
  // Ignore unreadable files. The error is reported later, when the lesson is prepared.
  return attempt(() => requirementsOf(lesson).systemd.length > 0) ?? false;
}

/** Returns one sentence for each lesson requirement that the lab does not meet. */
export async function unmetRequirements(
  lesson: Lesson,
  needs: Needs,
  lab: OpenLab,
  machine: Machine | undefined,
): Promise<string[]> {
  if (machine === undefined)
    return [
      'containers: the nodes of this lab are hollow, so its pods run nothing, and the scripts that prepare and check steps are not run',
    ];
  const { files, missing } = readAssets(lesson);
  const usesToolbox = needs.images.some((image) => image.startsWith(TOOLBOX));
  const images = needs.images.filter((image) => !image.startsWith('localhost')).slice(0, IMAGES_MAX);
  const hosts = needs.hosts.slice(0, HOSTS_MAX);
  const [programs, unreachable, answers] = await Promise.all([
    machine.missing(['bash', ...needs.programs, ...(usesToolbox ? ['busybox'] : [])]),
    unreachableImages(images, lab, machine),
    Promise.all(hosts.map((host) => hostAnswers(host, machine))),
  ]);
  const where = describeLab(lab.plan).usesHostPrograms
    ? "in this machine's program folders, which the nodes use"
    : 'on the nodes';
  return [
    ...(describeLab(lab.plan).hasSystemd ? [] : needs.systemd).map(
      (what) => `${what}: this needs the docker driver`,
    ),
    ...(describeLab(lab.plan).hasSystemd &&
    lab.plan.addonPods === undefined &&
    needs.systemd.includes(ADDON_PODS)
      ? [
          `${ADDON_PODS}: this lab was created without them; to get a new one, run "kubelab down --name ${lab.plan.name}"`,
        ]
      : []),
    ...needs.impossible,
    ...(programs.length === 0 ? [] : [`${programs.join(', ')}: not installed ${where}`]),
    ...unreachable.map(
      (image) => `the image ${image}: its registry is unreachable, and "kubelab load" has not loaded it`,
    ),
    ...hosts
      .filter((_, index) => answers[index] === false)
      .map((host) => `the internet: it downloads from ${host}, which is unreachable`),
    ...missing.map((pattern) => `the asset ${pattern}: the lesson has no such file`),
    ...needs.assets
      .filter((name) => isFile(join(lesson.folder, name)) && !files.some(({ path }) => path.endsWith(name)))
      .map((name) => `the file ${name}: "details.assets" of its index.json does not copy it there`),
  ];
}

/**
 * Returns the images that are not available locally and whose registry is unreachable. It only checks that
 * the registry responds, because some lessons deliberately use images that do not exist.
 */
async function unreachableImages(
  images: readonly string[],
  lab: OpenLab,
  machine: Machine,
): Promise<string[]> {
  const store = new ImageStore(lab.folder.images);
  const settings = await readEngineSettings(lab.folder.config(LESSON_NODES[0]));
  const answers = new Map<string, Promise<boolean>>();
  const verdicts = images.map(async (image) => {
    if (
      (await store.find(image)) !== undefined ||
      // If the engine cannot provide the image, for any reason, the registry has to.
      (await tryRun(['docker', 'image', 'inspect', image])) !== undefined
    )
      return [];
    const [registry = ''] = normalizeImage(image).split('/');
    const answer = answers.get(registry) ?? registryAnswers(registry, settings, machine);
    answers.set(registry, answer);
    return (await answer) ? [] : [image];
  });
  return (await Promise.all(verdicts)).flat();
}

/**
 * Reports whether the host responds. It connects from the node without a proxy, as the lesson's scripts
 * would.
 */
export async function hostAnswers(host: string, machine: Pick<Machine, 'run'>): Promise<boolean> {
  const { code } = await machine.run([
    'curl',
    '--head',
    '--max-time',
    String(REGISTRY_SECONDS),
    `https://${host}/`,
  ]);
  return !CURL_NO_ANSWER.includes(code);
}

/**
 * Reports whether the registry responds. The check runs on the node and uses the container runtime's mirrors
 * and proxies.
 */
export async function registryAnswers(
  registry: string,
  { registryMirrors = [], insecureRegistries = [], env = {} }: EngineSettings,
  machine: Pick<Machine, 'run'>,
): Promise<boolean> {
  if (insecureRegistries.includes(registry)) return true;
  const urls =
    registry === 'docker.io' ? [...registryMirrors, 'https://registry-1.docker.io'] : [`https://${registry}`];
  // The options are passed on stdin, because a proxy URL may contain a password.
  const options = Object.entries({
    proxy: env.HTTPS_PROXY ?? '',
    noproxy: env.NO_PROXY ?? '',
    'max-time': REGISTRY_SECONDS,
  });
  const config = options.map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`).join('');
  const answers = await Promise.all(
    urls.map((url) => machine.run(['curl', '--head', '--config', '-', '--url', `${url}/v2/`], config)),
  );
  return answers.some(({ code }) => !CURL_NO_ANSWER.includes(code));
}
