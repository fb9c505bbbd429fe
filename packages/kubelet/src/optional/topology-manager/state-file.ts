import { errorMessage } from '@kubelab/component-base/errors';
import { readState, writeState } from '../../files.ts';

interface PolicyState {
  readonly policyName: string;
}

/** A manager's saved assignments, in upstream's format but without the checksum. */
export class StateFile<State extends PolicyState> {
  readonly #path: string;
  readonly #manager: string;

  constructor(path: string, manager: 'CPU manager' | 'memory manager') {
    this.#path = path;
    this.#manager = manager;
  }

  /**
   * Passes any saved state to `restore`. Throws if it was written with another policy or does not fit the
   * node.
   */
  async load(policyName: string, restore?: (state: State) => void): Promise<void> {
    const text = await readState(this.#path);
    if (text === undefined) return;
    try {
      const state = JSON.parse(text) as State;
      if (state.policyName !== policyName)
        throw new Error(
          `configured policy "${policyName}" differs from state checkpoint policy "${state.policyName}"`,
        );
      restore?.(state);
    } catch (error) {
      const todo = `please drain this node and delete the ${this.#manager} checkpoint file "${this.#path}" before restarting Kubelet`;
      throw new Error(`could not restore state from checkpoint: ${errorMessage(error)}, ${todo}`, {
        cause: error,
      });
    }
  }

  save(state: State): Promise<void> {
    return writeState(this.#path, JSON.stringify(state));
  }
}
