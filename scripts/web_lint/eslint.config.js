import js from "@eslint/js";

export default [js.configs.recommended, {
  rules: {
    "no-undef": "off", // tsc checks names
    "eqeqeq": ["error", "always", { null: "ignore" }],
    "max-lines": ["error", 200],
    "max-lines-per-function": ["error", 69],
    "no-eval": "error",
    "no-shadow": "error",
    "no-var": "error",
    "prefer-const": "error",
    "no-restricted-syntax": ["error", {
      selector: "Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML)$/]",
      message: "Names and records are untrusted: render them as text.",
    }],
  },
}];
