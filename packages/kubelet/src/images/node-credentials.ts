import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { credentialsFor, NODE_UID, parseDockerConfig, type PullSecret } from '../core/credentials.ts';

/**
 * Returns the node's own credentials for an image, from the first usable Docker configuration file in
 * `folders`. Unlike upstream, it does not look in the home folder, which on a `netns` node is the host's.
 */
export async function nodeCredentials(
  image: string,
  folders: readonly string[],
  warn: (message: string) => void,
): Promise<PullSecret[]> {
  for (const file of ['config.json', '.dockercfg'].flatMap((name) => folders.map((at) => join(at, name)))) {
    try {
      const bytes = await readFile(file).catch(ifMissing);
      if (bytes !== undefined)
        return credentialsFor(image, [{ uid: NODE_UID, auths: parseDockerConfig(bytes) }]);
    } catch (error) {
      // The parser's message is left out, because it quotes the file.
      const why = (error as NodeJS.ErrnoException).code ?? 'not a Docker configuration file';
      warn(`Unable to read the node's registry credentials from ${file} (${why})`);
    }
  }
  return [];
}
