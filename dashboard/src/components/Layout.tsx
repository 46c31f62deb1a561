import type { ComponentChildren } from "preact";

interface Titled {
  title: ComponentChildren;
  about?: ComponentChildren;
  children?: ComponentChildren;
}

/** `children` are the page's controls. */
export function PageHeader({ title, about, children }: Titled) {
  return (
    <header class="page-header">
      <div>
        <h1>{title}</h1>
        <p>{about}</p>
      </div>
      {children && <div class="controls">{children}</div>}
    </header>
  );
}

export function Card({ title, about, children }: Partial<Titled>) {
  return (
    <section class="card">
      {title && (
        <header>
          <h2>{title}</h2>
          {about && <div class="muted">{about}</div>}
        </header>
      )}
      {children}
    </section>
  );
}

export function Facts({ children }: { children: ComponentChildren }) {
  return <dl class="facts">{children}</dl>;
}

/** Is left out if it has no value. */
export function Fact({ name, children }: { name: string; children: ComponentChildren }) {
  if (!children) return null;
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** A bar that is filled to `share`, from 0 to 1. It repeats a number beside it, so screen readers skip it. */
export function Meter({ share }: { share: number }) {
  return (
    <span class="meter" aria-hidden="true">
      <span style={{ width: `${Math.min(share, 1) * 100}%` }} />
    </span>
  );
}
