import type { Session } from '../../../src/core/session.ts';
import { Store } from './store.ts';

/**
 * The lab and the signed-in user. It is set before any view is shown, and a change of user reloads the page.
 */
export const session = new Store<Session>({ lab: 'lab', launcher: './kubelab', hasToken: false });
