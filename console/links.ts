/** A view's parameters stand in the URL's fragment, as in `#keys?key=a`, so that links and Back work. */
export type ViewParameters = Readonly<Record<string, string>>;

export function linkTo(view: string, parameters: ViewParameters): string {
  return `${view}?${new URLSearchParams(parameters)}`;
}

export function readLink(hash: string): { view: string; parameters: ViewParameters } {
  const [view = ''] = hash.split('?', 1);
  return { view, parameters: Object.fromEntries(new URLSearchParams(hash.slice(view.length))) };
}
