import { UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab, requireMember } from '@kubelab/lab';
import type { MemberPlan } from '@kubelab/lab/plan';
import {
  type Command,
  type CommandFlags,
  type CommandInput,
  type CommandSpec,
  defineCommand,
} from '../command.ts';
import { nodeNames } from '../suggestions.ts';

interface NodeCommandSpec<S extends CommandFlags>
  extends Pick<CommandSpec<S>, 'usage' | 'summary' | 'flags'> {
  /** Returns the hint to show if the argument is a member that is not a node. */
  hint(lab: OpenLab, member: MemberPlan): string;
  run(lab: OpenLab, node: MemberPlan, input: CommandInput<S>): Promise<number>;
}

/** Defines a command whose only argument is a node. */
export function defineNodeCommand<const S extends CommandFlags>(spec: NodeCommandSpec<S>): Command {
  return defineCommand<S>({
    ...spec,
    words: [1, 1],
    suggest: [nodeNames],
    async run(input) {
      const lab = await openLab(String(input.flags.name));
      const node = requireMember(lab.plan, input.words[0] ?? '');
      if (node.kind !== 'node') throw new UsageError(`${node.name} is not a node`, spec.hint(lab, node));
      return spec.run(lab, node, input);
    },
  });
}
