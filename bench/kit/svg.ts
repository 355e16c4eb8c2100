const STYLE = `
text { font: 13px system-ui, "Segoe UI", Helvetica, Arial, sans-serif; fill: #1f2328 }
.heading { font-weight: 600 } .faint { fill: #59636e } .paper { fill: #fff }
.grid { stroke: #dde2e7 } .peer { stroke: #59636e } .bar { stroke: #1f2328; stroke-width: 2.5 }
.met { fill: #3b82d6 } .missed { fill: #e07b1a }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 } .faint { fill: #9ba5b0 } .paper { fill: #0d1117 }
  .grid { stroke: #2b323b } .peer { stroke: #9ba5b0 } .bar { stroke: #e6edf3 }
}`;

export function text(x: number, y: number, content: string, kind = '', anchor = 'start'): string {
  const escaped = content.replace(/[&<>]/g, (char) => `&#${char.charCodeAt(0)};`);
  return `<text x="${x}" y="${y + 15}" class="${kind}" text-anchor="${anchor}">${escaped}</text>`;
}

export function line(x: number, top: number, bottom: number, kind: string): string {
  return `<path d="M${x} ${top}V${bottom}" class="${kind}"/>`;
}

export function svg(
  title: string,
  width: number,
  height: number,
  parts: readonly string[],
): string {
  const size = `width="${width}" height="${height}"`;
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} viewBox="0 0 ${width} ${height}" role="img">
<title>${title}</title>
<style>${STYLE}
</style>
<rect ${size} rx="6" class="paper"/>
${parts.join('\n')}
</svg>
`;
}
