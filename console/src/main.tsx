// Chooses between the login and the console.
import { render } from "preact";
import { token } from "./core/session";
import { useShared } from "./core/shared";
import { Login } from "./pages/login";
import { Shell } from "./shell";

function App() {
  const current = useShared(token);
  return current ? <Shell key={current} /> : <Login />;
}

render(<App />, document.body);
