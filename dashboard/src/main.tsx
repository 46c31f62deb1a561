import { render } from "preact";
import "uplot/dist/uPlot.min.css";
import { App } from "./shell/App";
import "./styles/theme.css";
import "./styles/base.css";
import "./styles/controls.css";
import "./styles/frame.css";
import "./styles/components.css";
import "./styles/table.css";
import "./styles/dialog.css";
import "./styles/pages.css";
import "./styles/bulk.css";
import "./styles/large-text.css";

render(<App />, document.body.appendChild(document.createElement("div")));
