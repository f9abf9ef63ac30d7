package dynamotest

import (
	"strconv"
	"strings"
)

// tokenKind is the lexical class of a token.
type tokenKind uint8

const (
	tokenEnd    tokenKind = iota
	tokenWord             // attribute, keyword or function name
	tokenName             // #alias
	tokenValue            // :value
	tokenNumber           // list index
	tokenSymbol           // operator or punctuation
)

// token is a lexical token and its position in the expression.
type token struct {
	kind       tokenKind
	text       string
	start, end int
}

// is reports whether the token is this symbol.
func (t token) is(symbol string) bool { return t.kind == tokenSymbol && t.text == symbol }

// isKeyword reports whether the token is the given keyword, ignoring case.
func (t token) isKeyword(word string) bool {
	return t.kind == tokenWord && strings.EqualFold(t.text, word)
}

// tokenize splits an expression into tokens, followed by an end token. An invalid character
// becomes a symbol token, which the parser rejects.
func tokenize(expression string) []token {
	var tokens []token
	for i := 0; i < len(expression); {
		if isSpace(expression[i]) {
			i++
			continue
		}
		kind, end := scanToken(expression, i)
		tokens = append(tokens, token{kind: kind, text: expression[i:end], start: i, end: end})
		i = end
	}
	end := len(expression)
	return append(tokens, token{kind: tokenEnd, text: "<EOF>", start: end, end: end})
}

func scanToken(s string, i int) (kind tokenKind, end int) {
	c := s[i]
	switch {
	case isLetter(c):
		return tokenWord, scanWhile(s, i, isNamePart)
	case isDigit(c):
		return tokenNumber, scanWhile(s, i, isDigit)
	case c == '#' || c == ':':
		end = scanWhile(s, i+1, isNamePart)
		switch {
		case end == i+1:
			return tokenSymbol, end
		case c == '#':
			return tokenName, end
		default:
			return tokenValue, end
		}
	case strings.HasPrefix(s[i:], "<>"), strings.HasPrefix(s[i:], "<="), strings.HasPrefix(s[i:], ">="):
		return tokenSymbol, i + 2
	default:
		// Consume a whole rune, so that error messages contain valid UTF-8.
		end = i + 1
		for end < len(s) && s[end]&0xC0 == 0x80 {
			end++
		}
		return tokenSymbol, end
	}
}

func scanWhile(s string, i int, in func(byte) bool) int {
	for i < len(s) && in(s[i]) {
		i++
	}
	return i
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isLetter(c byte) bool {
	lower := c >= 'a' && c <= 'z'
	upper := c >= 'A' && c <= 'Z'
	return lower || upper
}

// isNamePart reports whether c may follow the first letter of a name.
func isNamePart(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' }

// The parser uses recursive descent. Its errors omit prefixes such as "Invalid
// ConditionExpression:", which binder.expression adds.

const (
	maxExpression = 4096 // bytes; also limits recursion depth
	maxOperators  = 300
	maxInOperands = 100
	maxPathDepth  = 32
)

type parser struct {
	source    string
	tokens    []token
	at        int
	operators int
}

// newParser tokenizes an expression. It rejects empty and oversized expressions.
func newParser(source string) (*parser, error) {
	if len(source) > maxExpression {
		return nil, validation("Expression size has exceeded the maximum allowed size; expression size: %d", len(source))
	}
	p := &parser{source: source, tokens: tokenize(source)}
	if p.peek().kind == tokenEnd {
		return nil, validation("The expression can not be empty;")
	}
	return p, nil
}

func (p *parser) peek() token { return p.tokens[p.at] }

func (p *parser) next() token {
	t := p.tokens[p.at]
	if t.kind != tokenEnd {
		p.at++
	}
	return t
}

// accept consumes the next token if it is the given symbol.
func (p *parser) accept(symbol string) bool {
	if p.peek().is(symbol) {
		p.at++
		return true
	}
	return false
}

func (p *parser) acceptKeyword(word string) bool {
	if p.peek().isKeyword(word) {
		p.at++
		return true
	}
	return false
}

func (p *parser) expect(symbol string) error {
	if !p.accept(symbol) {
		return p.syntaxError()
	}
	return nil
}

func (p *parser) expectEnd() error {
	if p.peek().kind != tokenEnd {
		return p.syntaxError()
	}
	return nil
}

// syntaxError returns an error that quotes the next token and its neighbors.
func (p *parser) syntaxError() error {
	first, last := max(p.at-1, 0), min(p.at+1, len(p.tokens)-1)
	near := p.source[p.tokens[first].start:p.tokens[last].end]
	return validation("Syntax error; token: %q, near: %q", p.peek().text, near)
}

// operator consumes an operator and enforces DynamoDB's limit on the number of operators.
// Functions and parentheses do not count toward the limit.
func (p *parser) operator() (token, error) {
	p.operators++
	if p.operators > maxOperators {
		return token{}, validation("The expression contains too many operators; operator count: %d", p.operators)
	}
	return p.next(), nil
}

// parsePath parses a path such as a.b[1].c. Any name in the path may be an alias.
func (p *parser) parsePath() (path, error) {
	first, err := p.parseName()
	if err != nil {
		return nil, err
	}
	steps := path{first}
	for {
		switch {
		case p.accept("."):
			s, err := p.parseName()
			if err != nil {
				return nil, err
			}
			steps = append(steps, s)
		case p.accept("["):
			s, err := p.parseIndex()
			if err != nil {
				return nil, err
			}
			steps = append(steps, s)
		default:
			if len(steps) > maxPathDepth {
				return nil, validation("The document path has too many nesting elements; nesting level: %d", len(steps))
			}
			return steps, nil
		}
	}
}

func (p *parser) parseName() (step, error) {
	t := p.peek()
	if t.kind != tokenWord && t.kind != tokenName {
		return step{}, p.syntaxError()
	}
	if t.kind == tokenWord && isReserved(t.text) {
		return step{}, validation("Attribute name is a reserved keyword; reserved keyword: %s", t.text)
	}
	p.at++
	return step{name: t.text}, nil
}

func (p *parser) parseIndex() (step, error) {
	t := p.peek()
	if t.kind != tokenNumber {
		return step{}, p.syntaxError()
	}
	index, err := strconv.Atoi(t.text)
	if err != nil {
		return step{}, validation("List index is not within the allowable range; index: [%s]", t.text)
	}
	p.at++
	return step{index: index, isIndex: true}, p.expect("]")
}

// parseCall reads a function whose name is the next token.
func (p *parser) parseCall(operand func() (expr, error)) (expr, error) {
	name := p.next().text
	if _, known := functions[name]; !known {
		return nil, validation("Invalid function name; function: %s", name)
	}
	p.at++ // skip the opening parenthesis
	var args []expr
	for {
		arg, err := operand()
		if err != nil {
			return nil, err
		}
		args = append(args, arg)
		if !p.accept(",") {
			break
		}
	}
	call := callExpr{function: name, args: args}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	return call, nil
}

// atCall reports whether a function call starts here.
func (p *parser) atCall() bool {
	return p.peek().kind == tokenWord && p.tokens[p.at+1].is("(")
}

// parseProjection reads a list of paths.
func parseProjection(source string) (expr, error) {
	p, err := newParser(source)
	if err != nil {
		return nil, err
	}
	var paths []path
	for {
		one, err := p.parsePath()
		if err != nil {
			return nil, err
		}
		paths = append(paths, one)
		if !p.accept(",") {
			return projectionExpr{paths: paths}, p.expectEnd()
		}
	}
}

// reserved holds DynamoDB's reserved words in lowercase. The misspellings "flattern" and
// "innter" come from DynamoDB's list.
var reserved = func() map[string]bool {
	set := make(map[string]bool, 600)
	for word := range strings.FieldsSeq(reservedWords) {
		set[word] = true
	}
	return set
}()

// isReserved reports whether name is a reserved word, ignoring case.
func isReserved(name string) bool {
	return reserved[name] || reserved[strings.ToLower(name)]
}

const reservedWords = `
	abort absolute action add after agent aggregate all allocate alter analyze and any archive are
	array as asc ascii asensitive assertion asymmetric at atomic attach attribute auth authorization
	authorize auto avg back backup base batch before begin between bigint binary bit blob block
	boolean both breadth bucket bulk by byte call called calling capacity cascade cascaded case cast
	catalog char character check class clob close cluster clustered clustering clusters coalesce
	collate collation collection column columns combine comment commit compact compile compress
	condition conflict connect connection consistency consistent constraint constraints constructor
	consumed continue convert copy corresponding count counter create cross cube current cursor
	cycle data database date datetime day deallocate dec decimal declare default deferrable deferred
	define defined definition delete delimited depth deref desc describe descriptor detach
	deterministic diagnostics directories disable disconnect distinct distribute do domain double
	drop dump duration dynamic each element else elseif empty enable end equal equals error escape
	escaped eval evaluate exceeded except exception exceptions exclusive exec execute exists exit
	explain explode export expression extended external extract fail false family fetch fields file
	filter filtering final finish first fixed flattern float for force foreign format forward found
	free from full function functions general generate get glob global go goto grant greater group
	grouping handler hash have having heap hidden hold hour identified identity if ignore immediate
	import in including inclusive increment incremental index indexed indexes indicator infinite
	initially inline inner innter inout input insensitive insert instead int integer intersect
	interval into invalidate is isolation item items iterate join key keys lag language large last
	lateral lead leading leave left length less level like limit limited lines list load local
	localtime localtimestamp location locator lock locks log loged long loop lower map match
	materialized max maxlen member merge method metrics min minus minute missing mod mode modifies
	modify module month multi multiset name names national natural nchar nclob new next no none not
	null nullif number numeric object of offline offset old on online only opaque open operator
	option or order ordinality other others out outer output over overlaps override owner pad
	parallel parameter parameters partial partition partitioned partitions path percent percentile
	permission permissions pipe pipelined plan pool position precision prepare preserve primary
	prior private privileges procedure processed project projection property provisioning public put
	query quit quorum raise random range rank raw read reads real rebuild record recursive reduce
	ref reference references referencing regexp region reindex relative release remainder rename
	repeat replace request reset resignal resource response restore restrict result return returning
	returns reverse revoke right role roles rollback rollup routine row rows rule rules sample
	satisfies save savepoint scan schema scope scroll search second section segment segments select
	self semi sensitive separate sequence serializable session set sets shard share shared short
	show signal similar size skewed smallint snapshot some source space spaces sparse specific
	specifictype split sql sqlcode sqlerror sqlexception sqlstate sqlwarning start state static
	status storage store stored stream string struct style sub submultiset subpartition substring
	subtype sum super symmetric synonym system table tablesample temp temporary terminated text than
	then throughput time timestamp timezone tinyint to token total touch trailing transaction
	transform translate translation treat trigger trim true truncate ttl tuple type under undo union
	unique unit unknown unlogged unnest unprocessed unsigned until update upper url usage use user
	users using uuid vacuum value valued values varchar variable variance varint varying view views
	virtual void wait when whenever where while window with within without work wrapped write year
	zone
`
