import type { CommandTarget } from '@kubelab/ui-common/commands';

/** The response to `/session`. */
export interface Session extends CommandTarget {
  readonly hasToken: boolean;
  /** The name of the token's user. */
  readonly user?: string | undefined;
  /**
   * The namespace of the token's ServiceAccount, which is the first place to look for what the user may see.
   */
  readonly namespace?: string | undefined;
}
