import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../i18n";
import { Icon } from "./Icon";

interface DialogProps {
  title: string;
  wide?: boolean;
  /** It cannot be closed now. */
  locked?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal dialog that is open while it is mounted. The browser keeps the focus in it, and Escape closes it. */
export function Dialog({ title, wide, locked, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.scrollTo(0, 0); // the focus may be in its last field
    return () => dialog?.close(); // returns the focus to where it was
  }, []);

  /** Escape. The close event comes only with the next frame, when the user may have opened another dialog. */
  function cancelled(event: Event) {
    const isOwn = event.target === element.current; // a file chooser sends this event too
    if (isOwn && !locked) onClose();
  }

  function closed() {
    if (!element.current) return; // it is no longer mounted
    if (locked) element.current.showModal();
    else onClose();
  }

  return (
    <dialog
      ref={element}
      aria-labelledby="dialog-title"
      class={wide ? "wide" : undefined}
      onCancel={cancelled}
      onClose={closed}
    >
      <header>
        <h2 id="dialog-title">{title}</h2>
        <button class="quiet" disabled={locked} aria-label={t.common.close} onClick={onClose}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </dialog>
  );
}
