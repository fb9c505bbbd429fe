import { test } from 'node:test';
import { findProgram } from '../../packages/lab/src/tools.ts';
import { checkCompletion } from '../support/completion.ts';

const needs = async (shell: string) => ({
  skip:
    (process.platform !== 'linux' && "the test needs util-linux's script command") ||
    ((await findProgram(shell)) === undefined && `${shell} is not installed`),
});

test('tab completion works in zsh', await needs('zsh'), (t) =>
  checkCompletion(t, 'zsh -f', 'eval "$(./kubelab completion zsh)"'),
);

test('Tab completes in zsh with the script in $fpath', await needs('zsh'), (t) =>
  checkCompletion(
    t,
    'zsh -f',
    'mkdir f; ./kubelab completion zsh >f/_kubelab; fpath+=(~/f); autoload -U compinit; compinit -u',
  ),
);

test('tab completion works in the fish shell', await needs('fish'), (t) =>
  checkCompletion(t, 'fish --no-config', './kubelab completion fish | source'),
);
