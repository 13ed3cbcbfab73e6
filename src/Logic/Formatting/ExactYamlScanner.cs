using YamlDotNet.Core;
using YamlDotNet.Core.Tokens;

namespace WebEtcd.Logic.Formatting;

/// <summary>YamlDotNet's scanner, which throws where it would otherwise return a scalar that differs from the text.</summary>
internal sealed class ExactYamlScanner(string text) : Scanner(new StringReader(text)), IScanner
{
    /// <summary>The scanner looks ahead across the first spaces of a literal block. More than these overwrite its buffer.</summary>
    public const int MaxLeadingSpaces = 1024;

    private Token? _previous;

    /// <summary>The position of the last colon after a quoted name. Only there may a value follow without a space.</summary>
    private long _colonOfQuotedName = -1;

    bool IScanner.MoveNextWithoutConsuming()
    {
        bool hasToken = MoveNextWithoutConsuming();
        if (Current is Scalar scalar && ProblemOf(scalar) is { } problem)
        {
            throw new YamlException(scalar.Start, scalar.End, problem);
        }

        if (Current is Value colon && _previous is Scalar { Style: ScalarStyle.SingleQuoted or ScalarStyle.DoubleQuoted })
        {
            _colonOfQuotedName = colon.Start.Index;
        }

        _previous = Current;
        return hasToken;
    }

    private string? ProblemOf(Scalar scalar) => scalar.Style switch
    {
        ScalarStyle.Plain when HasLostColon(scalar) => "Put a name or value that begins with a colon in quotes.",
        ScalarStyle.Literal when HasTooManySpaces(scalar) => $"Put a value that begins with more than {MaxLeadingSpaces} spaces in quotes.",
        _ => null,
    };

    /// <summary>Within and after brackets, the scanner can lose the first colon of <c>::1</c> or <c>:8080</c>.</summary>
    private bool HasLostColon(Scalar plain) =>
        text.AsSpan(0, (int)plain.Start.Index) is [.., ':'] && plain.Start.Index - 1 != _colonOfQuotedName;

    private bool HasTooManySpaces(Scalar block)
    {
        ReadOnlySpan<char> header = text.AsSpan((int)block.Start.Index);
        ReadOnlySpan<char> lines = header[(header.IndexOfAny('\r', '\n') + 1)..].TrimStart('\n');
        return lines.Length - lines.TrimStart(' ').Length > MaxLeadingSpaces;
    }
}
