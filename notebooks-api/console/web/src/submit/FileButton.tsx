interface Props {
  label: string
  multiple?: boolean
  disabled?: boolean
  onChoose: (files: File[]) => void
}

// FileButton is a file input that looks like a button.
export function FileButton({ label, multiple, disabled, onChoose }: Props) {
  return (
    <label className="btn file-button">
      {label}
      <input
        className="sr" type="file" multiple={multiple} disabled={disabled}
        onChange={({ target }) => {
          onChoose([...(target.files ?? [])])
          target.value = '' // Otherwise choosing the same file again, after a correction, would do nothing.
        }}
      />
    </label>
  )
}
