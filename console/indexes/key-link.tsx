import { h, type VNode } from 'preact';
import { linkTo } from '../links.ts';
import { preview } from '../value-text.tsx';

/** Opens a key in the key browser. Indexes cover only database 0. */
export function KeyLink({ name }: { readonly name: string }): VNode {
  return (
    <a href={linkTo('#keys', { key: name })}>
      <code class="value">{preview(name)}</code>
    </a>
  );
}
