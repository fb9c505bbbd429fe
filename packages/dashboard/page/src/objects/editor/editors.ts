/** Imported on demand, so that the board loads without CodeMirror, and recordings do not contain it. */
export { CreatePage } from './create-page.tsx';
export { YamlEditor } from './yaml-editor.tsx';
