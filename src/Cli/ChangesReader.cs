using System.Net;
using System.Text.Json;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <param name="Changes">Newest first.</param>
/// <param name="Revision">The list has no later change.</param>
/// <param name="IsCut">Whether the limit has left older changes out.</param>
/// <param name="Hint">What else the list leaves out; null for nothing.</param>
internal sealed record PastChanges(List<JsonElement> Changes, long Revision, bool IsCut, string? Hint);

/// <summary>Reads the changes that the options select over the REST API.</summary>
/// <param name="onlyUser">A further filter, which is not sent; null for none.</param>
internal sealed class ChangesReader(EndpointLoop members, ChangesOptions options, string? onlyUser, WaitLimits limits)
{
    public const int PageSize = 1000;

    /// <summary>The ID of the last event that was printed in full.</summary>
    private string? _position;

    /// <summary>The changes of one revision with their lines, by key.</summary>
    private (long Revision, Dictionary<string, JsonElement> Changes) _compared = (0, []);

    private IEnumerable<(string Name, string? Value)> Filters => options.Query.Select(static pair => (pair.Key, (string?)pair.Value));

    /// <summary>A stream of new changes begins at a revision and does not end, so --since and --until do not apply to it.</summary>
    private IEnumerable<(string Name, string? Value)> StreamFilters => Filters.Where(static pair => pair.Name is not ("since" or "until"));

    public async Task<PastChanges> ListAsync(CancellationToken cancellation)
    {
        var changes = new List<JsonElement>();
        long? revision = null;
        string? cursor = null;
        JsonElement page;
        bool isCut;
        do
        {
            int missing = (options.MaxChanges ?? int.MaxValue) - changes.Count;
            int limit = onlyUser is null ? Math.Min(PageSize, missing) : PageSize;
            page = await members.GetAsync(PageOf(Filters, limit, cursor, revision), cancellation);
            revision ??= page.GetProperty("revision").GetInt64();
            JsonElement[] wanted = [.. page.GetProperty("changes").EnumerateArray().Where(IsWanted)];
            changes.AddRange(wanted.Take(missing));
            cursor = NextOf(page);
            isCut = cursor is not null || wanted.Length > missing;
        }
        while (cursor is not null && changes.Count < (options.MaxChanges ?? int.MaxValue));
        return new PastChanges(changes, revision.Value, isCut, HintOf(page, isCut ? changes[^1] : null));
    }

    /// <summary>Prints each new change from a revision on. After a lost stream, continues behind the last printed change.</summary>
    public async Task FollowAsync(long fromRevision, Action<JsonElement> print, CancellationToken cancellation)
    {
        string target = RestRemote.TargetOf("changes", [.. StreamFilters, ("follow", "true"), ("from", Units.Ordinal(fromRevision))]);
        members.IsEndless = true;
        while (true)
        {
            // A stopping member and some proxies end a stream without an error.
            await members.SendAsync((remote, attempt) => ReadStreamAsync(remote, target, print, attempt), cancellation);
            await Task.Delay(limits.Pause, cancellation);
        }
    }

    /// <summary>Returns the cursor of the following page; null for the last page.</summary>
    public static string? NextOf(JsonElement page) => page.TryGetProperty("next", out JsonElement cursor) ? cursor.GetString() : null;

    /// <summary>A list that its limit has ended after the compacted revision lacks nothing by that compaction.</summary>
    /// <param name="lastAllowed">The change at which the limit has ended the list; null if it is complete.</param>
    private static string? HintOf(JsonElement lastPage, JsonElement? lastAllowed)
    {
        if (lastAllowed?.NumberOf("revision") >= lastPage.NumberOf("compactRevision"))
        {
            return lastPage.IsSet("partial") ? ChangeListGaps.OnlyReadableKeys : null;
        }

        return lastPage.TextOf("hint") is { Length: > 0 } hint ? hint : null;
    }

    private async Task<JsonElement> ReadStreamAsync(RestRemote remote, string target, Action<JsonElement> print, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(limits.Silence);
        using HttpResponseMessage response = await remote.OpenAsync(target, _position, silence.Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(silence.Token));
        Dictionary<string, string> fields = [];
        while (await lines.ReadLineAsync(silence.Token) is { } line)
        {
            // An event counts only with its empty line, because a stream can end anywhere.
            if (line.Length == 0)
            {
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                await HandleEventAsync(remote, fields, print, cancellation);
                fields.Clear();
            }
            else if (line.Split(": ", 2) is [("id" or "event" or "data") and var name, var value])
            {
                fields[name] = value;
            }

            silence.CancelAfter(limits.Silence);
        }

        return default;
    }

    private async Task HandleEventAsync(
        RestRemote remote, Dictionary<string, string> fields, Action<JsonElement> print, CancellationToken cancellation)
    {
        if (fields.TryGetValue("data", out string? text))
        {
            var data = JsonElement.Parse(text);
            if (fields.GetValueOrDefault("event") == "problem")
            {
                throw new RefusalException(data, (HttpStatusCode)data.GetProperty("status").GetInt32());
            }

            if (IsWanted(data))
            {
                print(options.ShowsValues ? await AddLinesAsync(remote, data, cancellation) : data);
            }
        }

        _position = fields.GetValueOrDefault("id") ?? _position;
        members.MarkServed();
    }

    /// <summary>A stream has no values, so each of its revisions is read once more as a list.</summary>
    private async Task<JsonElement> AddLinesAsync(RestRemote remote, JsonElement change, CancellationToken cancellation)
    {
        long revision = change.GetProperty("revision").GetInt64();
        if (_compared.Revision != revision)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(limits.Answer);
            Dictionary<string, JsonElement> changes = [];
            string? cursor = null;
            do
            {
                string target = PageOf([.. StreamFilters, ("from", Units.Ordinal(revision))], PageSize, cursor, revision);
                JsonElement page = await remote.GetAsync(target, timeout.Token);
                foreach (JsonElement listed in page.ItemsOf("changes"))
                {
                    changes[KeyText.Whole(listed.KeyOf())] = listed;
                }

                cursor = NextOf(page);
            }
            while (cursor is not null);
            _compared = (revision, changes);
        }

        return _compared.Changes.GetValueOrDefault(KeyText.Whole(change.KeyOf()), change);
    }

    private bool IsWanted(JsonElement change) =>
        onlyUser is null || (change.TryGetProperty("user", out JsonElement user) && user.ValueEquals(onlyUser));

    private string PageOf(IEnumerable<(string Name, string? Value)> filters, int limit, string? cursor, long? lastRevision) => RestRemote.TargetOf(
        "changes",
        [
            .. filters,
            ("limit", Units.Ordinal(limit)),
            ("cursor", cursor),
            ("to", lastRevision is { } last ? Units.Ordinal(last) : null),
            ("diff", options.ShowsValues ? "true" : null),
        ]);
}
