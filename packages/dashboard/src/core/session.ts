import { COMPOSE_KUBELAB, commandFor, type CommandTarget } from '@kubelab/ui-common/commands';

/** The response to `/session`. */
export interface Session extends CommandTarget {
  readonly hasToken: boolean;
  /** The name of the token's user. */
  readonly user?: string | undefined;
  /** The namespace of the token's ServiceAccount, which is the first place to look for what the user may see. */
  readonly namespace?: string | undefined;
}

/** Returns the command that prints the dashboard's address with a new access key. */
export function newAddressCommand(target: CommandTarget): string {
  return target.launcher === COMPOSE_KUBELAB
    ? 'docker compose restart dashboard-1 && docker compose logs --follow dashboard-1'
    : commandFor(target, 'kubelab open');
}
