using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>A filter of the search field, such as <c>user:</c>, and the part of the page's address that it stands for.</summary>
/// <param name="Note">What a suggestion says about it.</param>
/// <param name="Read">Returns its value; empty if it is not set.</param>
/// <param name="Write">Sets its value; an empty one removes the filter.</param>
internal sealed record ChangeFilter(
    string Word, string Note, Func<ChangesAddress, string> Read, Func<ChangesAddress, string, ChangesAddress> Write)
{
    private static readonly string[] Ages = ["15m", "1h", "1d", "1w"];

    /// <summary>The filter for a text without a word before it.</summary>
    public static readonly ChangeFilter Contains =
        new("contains", "keys that contain this text", a => a.Contains, (a, v) => a with { Contains = v });

    public static readonly ChangeFilter Prefix =
        new("prefix", "keys that start with this text", a => a.Prefix, (a, v) => a with { Prefix = v });

    public static readonly ChangeFilter Key = new("key", "exactly this key", a => a.Key, (a, v) => a with { Key = v });

    public static readonly ChangeFilter End =
        new("end", "keys from key: up to, but excluding this one", a => a.End, (a, v) => a with { End = v });

    public static readonly ChangeFilter User = new("user", "changes by this user", a => a.User, (a, v) => a with { User = v });

    public static readonly ChangeFilter Address =
        new("address", "changes from this client or network", a => a.Address, (a, v) => a with { Address = v });

    public static readonly ChangeFilter Until =
        new("until", "up to an age, a time or a revision", a => a.Until, (a, v) => a with { Until = v }) { IsTime = true };

    public static readonly IReadOnlyList<ChangeFilter> All =
    [
        Contains,
        Prefix,
        Key,
        End,
        new("since", "from an age, a time or a revision on", a => a.Since, (a, v) => a with { Since = v }) { IsTime = true },
        Until,
        User,
        new("note", "changes with this text in their note", a => a.Note, (a, v) => a with { Note = v }),
        new("type", "changes of this kind", a => a.Kind, (a, v) => a with { Kind = v })
        {
            Alias = "kind",
            Choices = [.. ChangeWords.OfKinds, ChangesAddress.Put],
        },
        Address,
        new(
            "via", "changes made through this API",
            a => ChangeWords.Of(a.Source ?? default), (a, v) => a with { Source = ChangeWords.WayOf(v) })
        {
            Alias = "way",
            Choices = [.. ChangeWords.OfWays],
        },
        new(
            "busy", "no keys that are written all the time",
            a => a.HidesBusyKeys ? ChangesAddress.Hide : "", (a, v) => a with { HidesBusyKeys = v.Length > 0 })
        {
            Choices = [ChangesAddress.Hide],
        },
        new("show", "the new and the old value", a => WordOf(a.Format), (a, v) => a with { Format = FormatOf(v) })
        {
            Choices = [.. ValueText.Common.Select(format => WordOf(format))],
        },
    ];

    /// <summary>The name that the command <c>changes</c> and the REST API have for the filter, where it differs.</summary>
    public string? Alias { get; init; }

    /// <summary>The only values that it takes; empty if it takes any text.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>The value is a time or a revision. An address has a time in UTC, and the field in the zone of the browser.</summary>
    public bool IsTime { get; init; }

    public IReadOnlyList<string> Examples => IsTime ? Ages : Choices;

    public static ChangeFilter? Find(string word) => All.FirstOrDefault(filter =>
        word.Equals(filter.Word, StringComparison.OrdinalIgnoreCase) || word.Equals(filter.Alias, StringComparison.OrdinalIgnoreCase));

    private static string WordOf(ValueFormat? format) => format?.ToString().ToLowerInvariant() ?? "";

    private static ValueFormat? FormatOf(string word) => Enum.TryParse(word, ignoreCase: true, out ValueFormat format) ? format : null;
}
