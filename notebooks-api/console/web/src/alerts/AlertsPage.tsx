export default function AlertsPage() {
  return (
    <>
      <title>Alerts · Muster</title>
      <h1 className="headline">Alerts are not available in the console.</h1>
    </>
  )
}
