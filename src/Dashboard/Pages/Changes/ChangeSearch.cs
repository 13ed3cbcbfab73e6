using System.Text.RegularExpressions;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>
/// Converts between the text of the search field and the filters of an address. The text consists of terms such as <c>user:anna</c>;
/// other text is a part of a key. Quotes keep any text together, and a quote inside them is doubled.
/// </summary>
/// <param name="zone">The time zone of typed times.</param>
internal sealed partial class ChangeSearch(LocalTime zone, DateTimeOffset now)
{
    /// <summary>The longest spelling of a key fits. The time to split a text grows with the square of its words.</summary>
    public const int MaxCharacters = 32 * 1024;

    private const string QuoteHint = "To search the keys for such a text, put it in quotes.";

    // As in "Tue Dec 29 12:00:00 UTC 2026".
    private const int MaxWordsOfTime = 6;

    /// <summary>The filters that an address has set.</summary>
    public IEnumerable<SearchTerm> TermsOf(ChangesAddress address) =>
        from filter in ChangeFilter.All
        let value = filter.Read(address)
        where value.Length > 0
        select new SearchTerm(filter, filter.IsTime ? zone.ToInput(value, now, StartFor(filter, address)) : value);

    /// <summary>Sets the filters of a text in an address. Returns null with a problem for an invalid text.</summary>
    public ChangesAddress? Apply(string text, ChangesAddress address, out string? problem)
    {
        IReadOnlyList<TypedTerm> terms = Split(text);
        problem = text.Length > MaxCharacters
            ? $"A search takes at most {MaxCharacters} characters. Shorten it."
            : terms.Select(term => ProblemOf(term, terms)).FirstOrDefault(found => found is not null);
        if (problem is not null)
        {
            return null;
        }

        // The end comes last, because its day can depend on the start.
        foreach ((ChangeFilter filter, string value) in terms.Select(typed => typed.Term).OrderBy(term => term.Filter == ChangeFilter.Until))
        {
            string start = StartFor(filter, address);
            address = filter.Write(address, filter.IsTime ? zone.ToAddress(value, now, start) : ChoiceOf(filter, value) ?? value);
        }

        return address.ToQuery(1, now, out problem) is null ? null : address;
    }

    /// <summary>Splits any text, also one that is still being typed. One that is too long has no terms.</summary>
    public IReadOnlyList<TypedTerm> Split(string text)
    {
        if (text.Length > MaxCharacters)
        {
            return [];
        }

        List<TypedTerm> terms = [];
        for (Match word = Word().Match(text); word.Success; word = Word().Match(text, terms[^1].End))
        {
            TypedTerm term = Read(text, word);

            // Plain words in a row are one text, with the spaces between them.
            if (term.IsPlain && terms is [.., { IsPlain: true } previous])
            {
                terms[^1] = previous with { Term = previous.Term with { Value = text[previous.Start..term.End] }, End = term.End };
            }
            else
            {
                terms.Add(term);
            }
        }

        return terms;
    }

    /// <summary>The text that <see cref="Apply"/> reads as this term.</summary>
    public static string Format(SearchTerm term)
    {
        bool needsQuotes = term.Value.StartsWith('"') || term.Value.Any(char.IsWhiteSpace) || FilterOf(term.Value) is not null;
        string value = needsQuotes ? $"\"{term.Value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : term.Value;
        return term.Filter == ChangeFilter.Contains ? value : $"{term.Filter.Word}:{value}";
    }

    private TypedTerm Read(string text, Match first)
    {
        ChangeFilter? named = FilterOf(first.Value);
        ChangeFilter filter = named ?? ChangeFilter.Contains;
        Match word = named is null ? first : Word().Match(text, text.IndexOf(':', first.Index) + 1);

        // A space may follow the colon, but in "user: since:1h" the user is missing.
        if (!word.Success || (word.Index >= EndOf(first) && FilterOf(word.Value) is not null))
        {
            return new TypedTerm(new SearchTerm(filter, ""), first.Index, EndOf(first));
        }

        if (Quoted().Match(text, word.Index) is { Success: true } quoted)
        {
            string value = quoted.Groups["text"].Value.Replace("\"\"", "\"", StringComparison.Ordinal);
            return new TypedTerm(new SearchTerm(filter, value), first.Index, EndOf(quoted)) { IsOpen = !quoted.Groups["end"].Success };
        }

        int end = filter.IsTime ? EndOfTime(text, word) : EndOf(word);
        return new TypedTerm(new SearchTerm(filter, text[word.Index..end]), first.Index, end) { IsPlain = named is null };
    }

    /// <summary>A time takes the following words that belong to it, so that <c>since:2030-01-31 14:00</c> needs no quotes.</summary>
    private int EndOfTime(string text, Match first) => Word().Matches(text, first.Index).Take(MaxWordsOfTime).Select(EndOf)
        .LastOrDefault(end => TimeText.FindMoments(text[first.Index..end], now).Length > 0, EndOf(first));

    private static string? ProblemOf(TypedTerm typed, IReadOnlyList<TypedTerm> all)
    {
        (ChangeFilter filter, string value) = typed.Term;
        if (typed.IsOpen)
        {
            return "A closing quote is missing. Inside quotes, write \"\" for a quote.";
        }

        if (filter.Choices.Count > 0 && ChoiceOf(filter, value) is null)
        {
            return $"After {filter.Word}: write one of {string.Join(", ", filter.Choices)}. {QuoteHint}";
        }

        if (value.Length == 0)
        {
            return $"{filter.Word}: needs a value. {QuoteHint}";
        }

        return all.FirstOrDefault(other => other.Term.Filter == filter && other.Term.Value != value) is { } second
            ? $"{filter.Word}: takes one value, but here are “{value}” and “{second.Term.Value}”."
            : null;
    }

    private static string StartFor(ChangeFilter filter, ChangesAddress address) => filter == ChangeFilter.Until ? address.Since : "";

    private static string? ChoiceOf(ChangeFilter filter, string value) =>
        filter.Choices.FirstOrDefault(choice => choice.Equals(value, StringComparison.OrdinalIgnoreCase));

    private static ChangeFilter? FilterOf(string word) =>
        word.IndexOf(':', StringComparison.Ordinal) is > 0 and int colon ? ChangeFilter.Find(word[..colon]) : null;

    private static int EndOf(Match match) => match.Index + match.Length;

    [GeneratedRegex(@"\S+")]
    private static partial Regex Word();

    // Only a quote at the end of a word closes the text.
    [GeneratedRegex("\\G\"(?<text>(?:[^\"]|\"\"|\"(?=\\S))*)(?<end>\")?")]
    private static partial Regex Quoted();
}

/// <summary>A filter with its value, as a chip shows it. Keys are in the format of <see cref="KeyText"/>.</summary>
internal sealed record SearchTerm(ChangeFilter Filter, string Value);

/// <summary>A term, and its place in the text of the field.</summary>
internal sealed record TypedTerm(SearchTerm Term, int Start, int End)
{
    /// <summary>It has neither the word of a filter nor quotes.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Its closing quote is missing.</summary>
    public bool IsOpen { get; init; }
}
