import { onDemand } from '../shell/on-demand.tsx';

export const WithEditors = onDemand('The editor', () => import('./editor/editors.ts'));
