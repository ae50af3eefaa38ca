// Modal dialogs. A dialog is open while it is rendered. The browser traps the focus in it and closes it on Escape.

import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'

import { useAction } from '../data/use-action.ts'
import { Button } from './button.tsx'
import { TextField } from './form.tsx'
import { ErrorNotice } from './states.tsx'

export interface DialogProps {
  readonly title: string
  readonly onClose: () => void
  readonly wide?: boolean | undefined
  /** Keeps the dialog open. Browsers still close it if Escape is pressed twice. */
  readonly locked?: boolean | undefined
  readonly children?: ComponentChildren
}

/** A dialog with any content. Wrap the content in `dialog-body` and the buttons in `dialog-footer` elements. */
export function Dialog({ title, onClose, wide, locked, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  useLayoutEffect(() => {
    const dialog = element.current!
    const opener = document.activeElement as HTMLElement | null
    dialog.showModal()
    dialog.querySelector<HTMLElement>('[autofocus], input, textarea, select')?.focus()
    return () => {
      dialog.close()
      opener?.focus()
    }
  }, [])
  return (
    <dialog
      ref={element}
      class={wide ? 'dialog wide' : 'dialog'}
      aria-labelledby={id}
      onCancel={(event) => (locked && event.cancelable ? event.preventDefault() : onClose())}
    >
      <div class="dialog-header">
        <h2 id={id}>{title}</h2>
        <Button variant="ghost" small icon="close" label="Close" disabled={locked} onClick={onClose} />
      </div>
      {children}
    </dialog>
  )
}

export interface FormDialogProps extends DialogProps {
  /** The text of the submit button, as a verb: "Create topic". */
  readonly submitLabel: string
  /** Performs the change. The dialog shows a rejection, and closes unless the promise resolves with `false`. */
  readonly onSubmit: () => Promise<unknown>
  readonly danger?: boolean | undefined
  readonly disabled?: boolean | undefined
  /** Whether submitting changes the cluster, and is therefore disabled in a read-only console. Default: true. */
  readonly writes?: boolean | undefined
}

export function FormDialog(props: FormDialogProps) {
  const { submitLabel, onSubmit, onClose, danger, disabled, writes = true } = props
  const action = useAction(async () => {
    if ((await onSubmit()) !== false) onClose()
  })
  // A change that has been sent cannot be withdrawn, and closing the dialog would hide its error.
  const locked = writes && action.pending
  return (
    <Dialog {...props} locked={locked}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          action.run()
        }}
      >
        <div class="dialog-body">
          {props.children}
          <ErrorNotice error={action.error} />
        </div>
        <div class="dialog-footer">
          <Button disabled={locked} onClick={onClose}>
            Cancel
          </Button>
          <Button
            type="submit"
            variant={danger ? 'danger' : 'primary'}
            writes={writes}
            disabled={disabled}
            pending={action.pending}
          >
            {submitLabel}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

/** Confirms a destructive action. With `typeToConfirm`, the user must first type that name. */
export function ConfirmDialog(props: FormDialogProps & { readonly typeToConfirm?: string | undefined }) {
  const { typeToConfirm } = props
  const [typed, setTyped] = useState('')
  const isUnconfirmed = typeToConfirm !== undefined && typed !== typeToConfirm
  return (
    <FormDialog danger {...props} disabled={props.disabled === true || isUnconfirmed}>
      {props.children}
      {typeToConfirm !== undefined && (
        <TextField label={`Type “${typeToConfirm}” to confirm`} mono value={typed} onChange={setTyped} />
      )}
    </FormDialog>
  )
}
