using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>The transaction of the form. Addresses and drafts contain it as lines of text.</summary>
public sealed class TxnDraft
{
    /// <summary>Maximum number of lines in each part: the default limit of the server.</summary>
    public const int MaxLines = 128;

    /// <summary>A draft has its invalid lines after the others, so only invalid lines lie beyond this number.</summary>
    public const int MaxTextLines = 8 * MaxLines;

    private const string IfWord = "if ";
    private const string ThenWord = "then ";
    private const string ElseWord = "else ";

    public List<TxnCompare> Compares { get; } = [];

    public List<TxnOp> Then { get; } = [];

    public List<TxnOp> Else { get; } = [];

    /// <summary>Invalid lines of the address. The transaction cannot run with them, because a missing condition would change its meaning.</summary>
    public List<string> InvalidLines { get; } = [];

    public bool IsEmpty => Compares.Count + Then.Count + Else.Count == 0;

    public IEnumerable<TxnOp> Operations => Then.Concat(Else);

    /// <summary>Deletes of whole prefixes, which may affect any number of keys.</summary>
    public IReadOnlyList<TxnOp> PrefixDeletes => [.. Operations.Where(op => op.Kind == TxnOpKind.DeletePrefix)];

    /// <summary>The transaction as text: its lines, each after the name of its part.</summary>
    public string Text => string.Join('\n', [.. Compares.Select(line => IfWord + line.Line), .. Then.Select(line => ThenWord + line.Line), .. Else.Select(line => ElseWord + line.Line)]);

    public static TxnDraft Parse(IEnumerable<string> compares, IEnumerable<string> then, IEnumerable<string> otherwise)
    {
        var draft = new TxnDraft();
        draft.Read(IfWord, compares, TxnCompare.Parse, draft.Compares);
        draft.Read(ThenWord, then, TxnOp.Parse, draft.Then);
        draft.Read(ElseWord, otherwise, TxnOp.Parse, draft.Else);
        return draft;
    }

    /// <summary>Reads <see cref="Text"/>.</summary>
    public static TxnDraft Parse(string text)
    {
        string[] lines = [.. text.Split('\n', MaxTextLines + 1).Take(MaxTextLines)];
        return Parse(Of(IfWord), Of(ThenWord), Of(ElseWord));

        IEnumerable<string> Of(string word) => lines.Where(line => line.StartsWith(word, StringComparison.Ordinal)).Select(line => line[word.Length..]);
    }

    /// <summary>Returns the first problem with its line; null if the transaction can be sent.</summary>
    public string? Problem()
    {
        return Of("If", Compares.Select(line => line.Problem())) ?? Of("Then", Then.Select(line => line.Problem())) ?? Of("Else", Else.Select(line => line.Problem()));

        static string? Of(string part, IEnumerable<string?> problems) =>
            problems.Select((problem, i) => problem is null ? null : $"{part}, line {i + 1}: {problem}").FirstOrDefault(problem => problem is not null);
    }

    private void Read<T>(string part, IEnumerable<string> lines, Func<string, T?> parse, List<T> target)
        where T : class
    {
        foreach (string line in lines)
        {
            if (target.Count < MaxLines && parse(line) is { } parsed)
            {
                target.Add(parsed);
            }
            else
            {
                InvalidLines.Add(part + line);
            }
        }
    }

    /// <summary>Converts the transaction to a request. It must have no <see cref="Problem"/>.</summary>
    public TxnRequest ToRequest()
    {
        var request = new TxnRequest();
        request.Compare.Add(Compares.Select(line => line.ToRequest()));
        request.Success.Add(Then.Select(line => line.ToRequest()));
        request.Failure.Add(Else.Select(line => line.ToRequest()));
        return request;
    }
}

/// <summary>Escapes the words of a line, which are separated by spaces.</summary>
internal static class TxnToken
{
    public static string Escape(string text) => text
        .Replace("%", "%25", StringComparison.Ordinal)
        .Replace(" ", "%20", StringComparison.Ordinal)
        .Replace("\r", "%0D", StringComparison.Ordinal)
        .Replace("\n", "%0A", StringComparison.Ordinal);

    public static string Unescape(string token) => Uri.UnescapeDataString(token);
}

/// <summary>The address of a transaction: one parameter for each condition and operation.</summary>
internal static class TxnAddress
{
    /// <summary>Servers and browsers accept addresses of about this length. Longer transactions are only kept on the page.</summary>
    private const int MaxLength = 6000;

    /// <summary>Returns the link to the transaction, without its secrets; null if it would be too long.</summary>
    public static string? Link(TxnDraft draft)
    {
        // A page calls this while it renders, so it must not look for secrets in long values.
        if (draft.Text.Length > MaxLength)
        {
            return null;
        }

        string link = PageQuery.Link(PageLinks.Txn, query => Bind(query, TxnSecrets.Hide(draft)));
        return link.Length > MaxLength ? null : link;
    }

    public static TxnDraft Parse(string address) => Bind(PageQuery.Of(address), new TxnDraft());

    private static TxnDraft Bind(PageQuery query, TxnDraft draft) => TxnDraft.Parse(
        query.Texts("if", draft.Compares.Select(line => line.Line)),
        query.Texts("then", draft.Then.Select(line => line.Line)),
        query.Texts("else", draft.Else.Select(line => line.Line)));
}
