export default function SubmitPage() {
  return <h1 className="headline">Submit a job</h1>
}
