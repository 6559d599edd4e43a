// The fields of the form for the login at the receiver.
import { useState } from "preact/hooks";

/** The name of each field, its label, and whether it is required. */
const FIELDS: Record<string, [string, string, boolean][]> = {
  basic: [
    ["username", "User name", true],
    ["password", "Password", false],
  ],
  oauth2: [
    ["tokenUrl", "Token endpoint", true],
    ["clientId", "Client ID", true],
    ["clientSecret", "Client secret", true],
    ["scope", "Scope", false],
    ["audience", "Audience", false],
    ["resource", "Resource", false],
  ],
};

export function loginOf(form: FormData) {
  const fields = [...form].filter(([name, value]) => name.startsWith("login.") && value);
  return Object.fromEntries(fields.map(([name, value]) => [name.slice("login.".length), value]));
}

export function LoginFields({ login }: { login: Record<string, string> }) {
  const [type, setType] = useState(login.type ?? "");
  return (
    <>
      <label>
        Login at your server
        <select name="login.type" value={type} onChange={(event) => setType(event.currentTarget.value)}>
          <option value="">None</option>
          <option value="basic">User name and password</option>
          <option value="oauth2">OAuth 2.0 client credentials</option>
        </select>
      </label>
      {FIELDS[type]?.map(([name, label, required]) => (
        <label key={name}>
          {label}
          <input
            name={`login.${name}`}
            {...(/password|Secret/.test(name) ? ({ type: "password" } as const) : ({ type: "text" } as const))}
            autocomplete="new-password"
            required={required}
            defaultValue={login[name]}
          />
        </label>
      ))}
      {type === "oauth2" && (
        <label class="check">
          <input type="checkbox" name="login.clientAuth" value="body" defaultChecked={login.clientAuth === "body"} />{" "}
          Send the client secret in the body, not in a header
        </label>
      )}
    </>
  );
}
