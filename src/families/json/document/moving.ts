/** Offers the blocks of a document (slots.ts) for compaction (memory/block-mover.ts). */
import type { Arena } from '../../../memory/arena.ts';
import type { BlockMover } from '../../../memory/block-mover.ts';
import { scanEnd } from '../../../structures/scan-end.ts';
import { moveBucket } from '../../../structures/table-moving.ts';
import { countWord, formWord, itemOf, itemsWord, memberIndexWord, slotOfMember, tableWord, Tag, tagOf } from './slots.ts';
import { Form } from './text.ts';

/** Offers all that a slot holds, at once. */
export function moveSlot(arena: Arena, slot: number, mover: BlockMover): void {
  const tag = tagOf(arena.i32, slot);
  if (tag < Tag.text) return;
  const block = mover.moveAt(slot * 2);
  if (tag !== Tag.node) return;
  mover.moveAt(block * 2 + itemsWord);
  const form = arena.i32[block * 2 + formWord];
  if (form === Form.object) moveMembers(arena, block, mover);
  if (form === Form.array) for (let i = 0; i < arena.i32[block * 2 + countWord]!; i++) moveSlot(arena, itemOf(arena.i32, block, i), mover);
}

function moveMembers(arena: Arena, node: number, mover: BlockMover): void {
  const moveMember = (at: number): void => {
    const member = mover.moveAt(at);
    arena.i32[itemOf(arena.i32, node, arena.i32[member * 2 + memberIndexWord]!)] = member;
    moveSlot(arena, slotOfMember(member), mover);
  };
  for (let position = 0; position < scanEnd && !mover.hasCopiedMuch;) position = moveBucket(arena, node * 2 + tableWord, mover, position, moveMember);
}
