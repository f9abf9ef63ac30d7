// Splits JavaScript or TypeScript source into tokens, and nests them by their brackets. Node.js has
// no public parser. Invalid source gives a wrong tree, but no error.
"use strict";

/**
 * @typedef {object} Token
 * @property {string} text for a pair of brackets, the opening bracket
 * @property {number} start the offset in the source
 * @property {Token[]} children the tokens between the brackets
 * @property {Token} [parent] the enclosing brackets, or the root
 */

const ignored = /\s+|\/\/.*|\/\*[^]*?(?:\*\/|$)/y;
const string = /"(?:\\[^]|[^"\\\n])*"|'(?:\\[^]|[^'\\\n])*'/y;
const regularExpression = /\/(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+\//y;
/** Matches a template literal's text, from its start or the end of a substitution. */
const templateText = /[`}](?:\\[^]|\$(?!\{)|[^`\\$])*(?:`|\$\{)/y;
const wordOrSymbol = /[\w$#\u0080-\uffff]+|=>|\?\.|[^]/y;

/** @param {Token | undefined} token */
function isWord(token) {
  return /^[\w$#\u0080-\uffff]/.test(token?.text ?? "");
}

/**
 * Reports whether an expression can end with the token. A slash is then a division.
 * @param {Token | undefined} token
 */
function endsExpression(token) {
  if (!token) return false;
  if (isWord(token)) return !["await", "case", "return", "throw", "typeof", "void", "yield"].includes(token.text);
  return /^[(["'`]|.[`/]$/s.test(token.text);
}

/**
 * Returns the text of the token, space or comment at an offset.
 * @param {string} source
 * @param {number} offset
 * @param {Token} group the innermost open bracket
 */
function read(source, offset, group) {
  const patterns = [ignored, string];
  const endsSubstitution = source[offset] === "}" && group.text.endsWith("${");
  if (source[offset] === "`" || endsSubstitution) patterns.push(templateText);
  if (source[offset] === "/" && !endsExpression(group.children.at(-1))) patterns.push(regularExpression);
  patterns.push(wordOrSymbol);
  for (const pattern of patterns) {
    pattern.lastIndex = offset;
    const match = pattern.exec(source);
    if (match) return { text: match[0], isToken: pattern !== ignored };
  }
  return { text: source.slice(offset), isToken: false }; // unreachable: the last pattern matches any character
}

/**
 * Returns all tokens in source order.
 * @param {string} source
 */
function tokenize(source) {
  /** @type {Token[]} */
  const tokens = [];
  /** @type {Token} */
  let group = { text: "", start: 0, children: [] };
  for (let offset = 0; offset < source.length;) {
    const start = offset;
    const { text, isToken } = read(source, start, group);
    offset += text.length;
    if (!isToken) continue;
    if (/^[)\]}]/.test(text)) {
      group = group.parent ?? group;
      if (text.length === 1) continue; // otherwise a template literal continues
    }
    /** @type {Token} */
    const token = { text, start, children: [], parent: group };
    group.children.push(token);
    tokens.push(token);
    if (["(", "[", "{"].includes(text) || text.endsWith("${")) group = token;
  }
  return tokens;
}

/**
 * Returns the tokens that precede a token within its brackets, from the nearest.
 * @param {Token} token
 */
function before(token) {
  const siblings = token.parent?.children ?? [];
  return siblings.slice(0, siblings.indexOf(token)).reverse();
}

/**
 * Returns the tokens that follow a token within its brackets.
 * @param {Token} token
 */
function after(token) {
  const siblings = token.parent?.children ?? [];
  return siblings.slice(siblings.indexOf(token) + 1);
}

exports.after = after;
exports.before = before;
exports.endsExpression = endsExpression;
exports.isWord = isWord;
exports.tokenize = tokenize;
