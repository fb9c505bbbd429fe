import type { SourceFile } from './source-files.ts';

/**
 * The packages that deal with labs. In the Kubernetes components, "driver", "upstream" and "hollow" mean
 * other things.
 */
const LAB_PACKAGES = ['lab', 'supervisor', 'node', 'images', 'cli', 'learn', 'dashboard'];

/**
 * The files that may branch on a lab's driver or mode. These are the drivers themselves, and the code that
 * builds the lab's plan and description from flags and configuration files.
 */
const RESOLVERS = [
  /^packages\/lab\/src\/core\/(description|planning|shared-processes|upstream|control-plane-pods)\.ts$/,
  /^packages\/lab\/src\/(drivers|in-container|compose|migrations)\//,
  /^packages\/cli\/src\/up\/(request|choose-driver|choose-parts|choose-runtime)\.ts$/,
  /^packages\/cli\/src\/kind\/core\/cluster-config\.ts$/,
];

const DRIVER = "'(?:docker|netns|hollow|compose)'";

/**
 * Patterns for code that branches on the driver or a mode. Code that only prints the driver's name or passes
 * it on does not match.
 */
const MODE_TESTS = [
  new RegExp(`[=!]== ${DRIVER}|case ${DRIVER}`),
  /\b[dD]river(\.name)? [=!]== (?!undefined)|[=!]== [\w.?]*\bdriver\b/,
  /\.(light|compose|joined|upstream|store|controlPlanePods|host) [=!]== (true|undefined)/,
  /\b(light|compose|joined|upstream|host) [=!]== (true|undefined)/,
  /\b(plan|current|before)\??\.(light|compose|joined|upstream)\b/,
  /\b(isUpstream|upstreamProgram|controlPlaneNodes|hostedBy)\(/,
  /\bis(Hollow|Light|Joined|(Of)?Compose|Netns|Docker)\b(?!:)/,
];

/**
 * Finds the lines of code that check a lab's driver or mode directly, instead of using `describeLab`. Each
 * result has the form `path:line: text`.
 */
export function modeTests(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ pkg, path, isTest }) => LAB_PACKAGES.includes(pkg) && path.startsWith('packages/') && !isTest)
    .filter(({ path }) => !RESOLVERS.some((resolver) => resolver.test(path)))
    .flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, i) => {
        const isMatch = !/^\s*(\/\/|\/?\*)/.test(line) && MODE_TESTS.some((test) => test.test(line));
        return isMatch ? [`${path}:${i + 1}: ${line.trim()}`] : [];
      }),
    );
}
