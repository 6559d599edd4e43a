// Chooses between the login and the console.
import { options, render } from "preact";
import { marked } from "./core/body_text";
import { token } from "./core/session";
import { useShared } from "./core/shared";
import { Login } from "./pages/login";
import { Shell } from "./shell";

function App() {
  const current = useShared(token);
  return current ? <Shell key={current} /> : <Login />;
}

// Keys, errors and headers quote messages too, so direction controls are marked in every text.
options.vnode = (node) => {
  if (node.type === null && typeof node.props === "string") Object.assign(node, { props: marked(node.props) });
};

render(<App />, document.body);
