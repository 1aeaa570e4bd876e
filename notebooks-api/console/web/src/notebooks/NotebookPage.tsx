export default function NotebookPage() {
  return <h1 className="headline">Notebook</h1>
}
