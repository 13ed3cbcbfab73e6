using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Controls;

/// <summary>The request with which the REST API returns what a view shows.</summary>
/// <param name="Subject">The heading of the command.</param>
/// <param name="Path">The encoded part of the address after <c>/api/v1/</c>; null if the API has no such request for this user.</param>
/// <param name="Differences">Sentences on how the response differs from the view, or why there is no request. Null entries are skipped.</param>
public sealed record RestRequest(string Subject, string? Path, params string?[] Differences)
{
    public const string Paged = "If the response has “next”, set the cursor parameter to it to get more.";

    public const string FromFirstPage = "The command starts at the first page.";

    public bool IsStream { get; init; }

    /// <summary>The options of curl for a request that is no stream, quoted for the shell.</summary>
    public string Options { get; init; } = "";

    /// <summary>The sentences of <see cref="Differences"/>, joined; null if that list is empty.</summary>
    public string? Remark => string.Join(' ', Differences.OfType<string>()) is { Length: > 0 } text ? text : null;

    public string? Curl(ClientCommands commands) => Path is null ? null : commands.Curl(Path, IsStream ? "-N" : Options);
}
