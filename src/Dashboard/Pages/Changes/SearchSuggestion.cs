using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>A way to go on with the text of the search field.</summary>
/// <param name="Head">The start of the text, which stays.</param>
/// <param name="Term">Replaces the rest of the text. Without a value, it only begins a filter.</param>
internal sealed record SearchSuggestion(string Head, SearchTerm Term)
{
    private const int MaxCount = 12;

    public string Text => Head + ChangeSearch.Format(Term);

    /// <summary>Suggests ends for the last term of a text; after a space, all filters.</summary>
    /// <param name="shown">Changes on the page. Their folders, users and addresses are suggested as values.</param>
    public static IReadOnlyList<SearchSuggestion> For(string text, ChangeSearch search, IReadOnlyList<RecordedChange> shown)
    {
        // A suggestion repeats the text, and adds a term whose value can be a long key.
        if (text.Length > ChangeSearch.MaxCharacters / 4)
        {
            return [];
        }

        // A range is rare, and is suggested only when its word is typed.
        IEnumerable<SearchTerm> filters = ChangeFilter.All.Where(filter => filter != ChangeFilter.Contains)
            .Select(filter => new SearchTerm(filter, ""));
        if (search.Split(text) is not [.., var last] || (last.End < text.Length && last.Term.Value.Length > 0))
        {
            return [.. filters.Where(term => term.Filter != ChangeFilter.End).Select(term => new SearchSuggestion(text, term))];
        }

        (ChangeFilter typedFilter, string value) = last.Term;
        IEnumerable<SearchTerm> Known(ChangeFilter filter) => ValuesOf(filter, shown)
            .Where(known => known.Length > 0 && known.StartsWith(value, StringComparison.OrdinalIgnoreCase))
            .Select(known => new SearchTerm(filter, known));
        SearchSuggestion InPlaceOfLast(SearchTerm term) => new(text[..last.Start], term);

        IEnumerable<SearchSuggestion> suggestions;
        if (last.IsPlain)
        {
            // In "config/ us", the last word can also begin another term.
            int lastWord = text.LastIndexOf(' ') + 1;
            SearchTerm[] keys = [last.Term, new(ChangeFilter.Prefix, value), new(ChangeFilter.Key, value)];
            suggestions =
            [
                .. keys.Select(InPlaceOfLast),
                .. filters.Where(term => term.Filter.Word.StartsWith(text[lastWord..], StringComparison.OrdinalIgnoreCase))
                    .Select(term => new SearchSuggestion(text[..lastWord], term)),
                .. ChangeFilter.All.SelectMany(Known).Select(InPlaceOfLast),
            ];
        }
        else
        {
            // A key can look like a filter, as user:42 does.
            SearchTerm[] asTyped = value.Length > 0 && typedFilter.Choices.Count == 0 ? [last.Term] : [];
            SearchTerm[] asKey = value.Length > 0 && typedFilter != ChangeFilter.Contains
                ? [new(ChangeFilter.Contains, text[last.Start..])]
                : [];
            suggestions = asTyped.Concat(Known(typedFilter)).Concat(asKey).Select(InPlaceOfLast);
        }

        // An unfinished term before the last one can take a suggestion for its own value.
        bool MeansWhatItShows(SearchSuggestion suggestion) => search.Split(suggestion.Text)[^1].Term == suggestion.Term;
        return [.. suggestions.Distinct().Where(MeansWhatItShows).Take(MaxCount)];
    }

    private static IEnumerable<string> ValuesOf(ChangeFilter filter, IReadOnlyList<RecordedChange> shown) =>
        filter == ChangeFilter.User ? shown.Select(change => change.Origin?.User ?? "")
        : filter == ChangeFilter.Address ? shown.Select(change => change.Origin?.Address ?? "")
        : filter == ChangeFilter.Prefix ? shown.Select(change => KeyText.Format(KeyFolder.Containing(change.Key.Span)))
        : filter.Examples;
}
