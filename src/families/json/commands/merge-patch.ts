/** Applies the draft to a value as a merge patch (RFC 7396). */
import { type Editor, memberOverheadBytes } from '../document/editor.ts';
import { isForm, JsonType, membersOf, skipValue, typeOfText } from '../document/text.ts';
import type { Documents } from '../documents.ts';
import { draft } from './target.ts';

const emptyObject = new TextEncoder().encode('{}');

/** Patches the value at a place of the document that is being changed. */
export function mergeDraft(documents: Documents, place: number): void {
  merge(documents, (addedBytes) => documents.reach(place, addedBytes), 0);
}

/** `reach` leads the editor to the value anew, since each change may move it. `at` is the position of the patch in the draft. */
function merge(documents: Documents, reach: (addedBytes: number) => Editor, at: number): void {
  const { values } = documents;
  const { bytes } = draft;
  if (typeOfText(bytes, at) !== JsonType.object) {
    const end = skipValue(bytes, at);
    return reach(isForm(bytes[at]!) ? Infinity : end - at).replace(bytes, at, end);
  }
  if (values.type(reach(0).ref) !== JsonType.object) reach(emptyObject.length).replace(emptyObject, 0, emptyObject.length);
  for (const [text, value] of membersOf(bytes, at)) {
    const name = Buffer.from(text, 'latin1');
    const isThere = values.member(reach(0).ref, name) !== 0;
    const index = isThere ? values.index : values.count(documents.editor.ref);
    if (typeOfText(bytes, value) === JsonType.null) {
      if (isThere) documents.editor.removeMember(index);
      continue;
    }
    if (!isThere) reach(name.length + memberOverheadBytes + emptyObject.length).addMember(name, emptyObject, 0, emptyObject.length);
    merge(documents, (addedBytes) => reach(addedBytes).descend(index), value);
  }
}
