import { test } from 'node:test';
import { checkCompletion } from '../support/completion.ts';

const skip = process.platform !== 'linux' && "the test needs util-linux's script command";

test('Tab completes in bash', { skip }, (t) =>
  checkCompletion(t, 'bash --norc', 'eval "$(./kubelab completion bash)"'),
);
