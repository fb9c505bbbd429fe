import { statSync } from 'node:fs';
import { UsageError } from '@kubelab/component-base';
import { openLab } from '@kubelab/lab';
import { defineCommand } from '../command.ts';
import { type ImageSource, loadImages } from '../operations/load.ts';
import { terminalReporter } from '../terminal.ts';

export const load = defineCommand({
  usage: 'load <image or tar>...',
  summary:
    'Makes images available to all nodes. Each argument is an image of the host\'s engine, or an archive created by "docker save".',
  flags: {
    as: {
      type: 'string',
      description: 'the name for the image in an archive that contains only one, such as web:1',
    },
  },
  words: [1, 100],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    if (flags.as !== undefined && words.length > 1)
      throw new UsageError('--as can name only one image', 'load the archives one by one');
    // Accept kind's syntax too: "load docker-image …" and "load image-archive …".
    const isKinds = words.length > 1 && /^(docker-image|image-archive)$/.test(words[0] ?? '');
    for (const word of isKinds ? words.slice(1) : words) {
      const names = await loadImages(lab, sourceNamed(word), { name: flags.as }, terminalReporter());
      process.stdout.write(`${names.join(', ')} loaded\n`);
    }
  },
});

function sourceNamed(word: string): ImageSource {
  const found = statSync(word, { throwIfNoEntry: false });
  // An image is often named after the folder that it was built from, as in `docker build -t web web`.
  const isImage = found === undefined || (found.isDirectory() && !/^[./]|\/$/.test(word));
  return isImage ? { image: word } : { file: word };
}
