using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd changes</c>, which lists who changed which keys. Exit codes: 0 done, 1 failed, 2 bad arguments.</summary>
internal static class ChangesCommand
{
    private const int Failed = 1;

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors, CancellationToken cancellation)
    {
        var options = ChangesOptions.Parse(args, DateTimeOffset.Now, TimeZoneInfo.Local, TerminalZone.FindUnknown());
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        // Asks the user for the password once for all members.
        string? login = MemberRemote.WithPassword(options.Login);
        foreach (Uri member in options.Members)
        {
            bool hasPrinted = false;
            try
            {
                using var remote = new ChangesRemote(member, options);
                await SignInAsync(remote, options, login, errors, cancellation);
                long revision = await PrintPastChangesAsync(remote, options, output, errors, cancellation);
                hasPrinted = true;
                if (options.FollowsNewChanges)
                {
                    await remote.FollowAsync(revision + 1, change => Print(change, options, output), cancellation);
                }

                return 0;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return 0;
            }
            catch (Exception error) when (IsFailure(error))
            {
                await errors.WriteLineAsync($"webetcd changes: {TlsHints.Describe(error, member)}", CancellationToken.None);
                bool isMemberFault = error is OperationCanceledException or HttpRequestException { StatusCode: null or >= HttpStatusCode.InternalServerError };
                if (hasPrinted || !isMemberFault)
                {
                    break;
                }
            }
        }

        return Failed;
    }

    private static bool IsFailure(Exception error) =>
        error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException or JsonException or CryptographicException;

    private static async Task SignInAsync(ChangesRemote remote, ChangesOptions options, string? login, TextWriter errors, CancellationToken cancellation)
    {
        try
        {
            await remote.SignInAsync(login, cancellation);
        }
        catch (HttpRequestException error) when (options.AmbiguousUser is { } user && MayGoOnWithoutLogin(error, options))
        {
            // The text may be a name with a colon, like those in the certificates of Kubernetes.
            await errors.WriteLineAsync($"webetcd changes: --user filters the list, because it is no login: {error.Message}", CancellationToken.None);
            remote.OnlyUser = user;
        }
    }

    private static bool MayGoOnWithoutLogin(HttpRequestException error, ChangesOptions options) =>
        error.Message == EtcdErrors.AuthNotEnabled.Message || (error.Message == EtcdErrors.AuthFailed.Message && options.Tls.CertificateFile is not null);

    /// <summary>Prints the oldest change first. Returns the revision up to which all changes were printed.</summary>
    private static async Task<long> PrintPastChangesAsync(
        ChangesRemote remote, ChangesOptions options, TextWriter output, TextWriter errors, CancellationToken cancellation)
    {
        PastChanges past = await remote.ListAsync(cancellation);
        List<JsonElement> changes = past.Changes;
        if (changes.Count == 0 && remote.OnlyUser is not null && !options.FollowsNewChanges)
        {
            // A mistyped password must not look like "nothing has changed".
            throw new HttpRequestException(
                "--user is neither a login nor the user of a change. Correct it, or leave it out.", null, HttpStatusCode.Unauthorized);
        }

        foreach (JsonElement change in Enumerable.Reverse(changes))
        {
            Print(change, options, output);
        }

        if (past.Hint is { } hint)
        {
            await errors.WriteLineAsync($"webetcd changes: {hint}", CancellationToken.None);
        }

        if (past.IsCut && options is { IsLimitDefault: true, FollowsNewChanges: false })
        {
            await errors.WriteLineAsync(
                $"webetcd changes: Only the newest {changes.Count} changes are listed. For more, give --limit or --since.", CancellationToken.None);
        }

        return past.Revision;
    }

    private static void Print(JsonElement change, ChangesOptions options, TextWriter output) =>
        output.WriteLine(options.WritesJson ? Encoding.UTF8.GetString(JsonText.Of(change)) : ChangeLine.Of(change, TimeZoneInfo.Local));
}

/// <summary>Formats a change as one line of text.</summary>
internal static class ChangeLine
{
    public static string Of(JsonElement change, TimeZoneInfo zone)
    {
        string time = change.TryGetProperty("time", out JsonElement changedAt)
            ? TimeText.FormatLocal(changedAt.GetDateTimeOffset(), zone, "yyyy-MM-dd HH:mm:ss")
            : "(time unknown)     ";
        string user = TextOf(change, "user");
        var line = new StringBuilder(string.Create(
            CultureInfo.InvariantCulture, $"{time}  {(user.Length > 0 ? user : "-"),-12} {TextOf(change, "kind")}  {KeyOf(change)}  (revision {change.GetProperty("revision").GetInt64()}"));
        foreach ((string separator, string property) in (ReadOnlySpan<(string, string)>)[(", token ", "token"), (", ", "way"), (", ", "client"), (" from ", "address")])
        {
            string value = TextOf(change, property);
            line.Append(value.Length > 0 ? separator + value : "");
        }

        string note = TextOf(change, "note");
        return line.Append(')').Append(note.Length > 0 ? $"  # {note}" : "").ToString();
    }

    private static string KeyOf(JsonElement change) => change.TryGetProperty("key64", out JsonElement bytes) ? "base64:" + bytes.GetString() : TextOf(change, "key");

    /// <summary>Returns a property, with escaped control characters, since a name could otherwise send commands to the terminal.</summary>
    public static string TextOf(JsonElement change, string name)
    {
        string text = change.TryGetProperty(name, out JsonElement value) ? value.GetString() ?? "" : "";
        return text.Any(char.IsControl) ? string.Concat(text.Select(static letter => char.IsControl(letter) ? $"\\u{(int)letter:x4}" : letter.ToString())) : text;
    }
}

internal sealed class ChangesOptions() : ClientOptions<ChangesOptions>("changes", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd changes [flags]
        Shows who changed which keys, and when: the latest changes, or those in a time range. The oldest change comes first.
        It asks the first member of --endpoints that answers.
        """;

    private const int DefaultLimit = 100;

    private static readonly Flag<ChangesOptions>[] Flags =
    [
        new("prefix", "", "Only keys with this prefix.", (o, v) => o.Query["key"] = v),
        new("key", "", "Only this key. With --cert and without --key-file, it is the private key, as in etcdctl.", (o, v) => o._key = v),
        FilterFlag("contains", "Only keys that contain this text."),
        new("since", "", $"Only changes from this time on: {TimeText.Forms}.", (o, v) => o._since = o.ParseTime(v)),
        new("until", "", "Only changes up to this time. Without a day or a year, it is never before --since.", (o, v) => o._until = (v, o.ParseTime(v))),
        FilterFlag("user", "Only changes by this user. With a password and without --login, it logs in, as in etcdctl."),
        FilterFlag("address", "Only changes from this address, or from all addresses that begin with this text, such as 10.0."),
        FilterFlag("client", "Only changes by clients with this text in their name."),
        FilterFlag("note", "Only changes with this text in their note."),
        FilterFlag("way", "Only changes made through this API: grpc, rest, dashboard, lease-expiry or server."),
        FilterFlag("kind", "Only create, update or delete."),
        new("limit", "100", "Maximum number of changes; older changes are left out. With --since, the default is no limit.", (o, v) => o.MaxChanges = FlagText.ParseCount(v, 1)),
        new("follow", "false", "Keep streaming new changes.", (o, v) => o.FollowsNewChanges = FlagText.ParseBoolean(v)) { IsSwitch = true, Aliases = ["f"] },
        new("write-out", "simple", "simple, or json for one object per line.", (o, v) => o.WritesJson = FlagText.ParseChoice(v, "simple", "json") == "json")
        {
            Aliases = ["w"],
            Repeats = Repeats.AsInEtcd,
        },
    ];

    private DateTimeOffset _now;
    private TimeZoneInfo? _zone;
    private string? _unknownZone;
    private DateTimeOffset? _since;
    private (string Text, DateTimeOffset Time)? _until;
    private string? _key;

    /// <summary>The value of --user if it was taken for <c>name:password</c>, but may be a name with a colon; otherwise null.</summary>
    public string? AmbiguousUser { get; private set; }

    /// <summary>The parameters of the request to the REST API.</summary>
    public Dictionary<string, string> Query { get; } = new() { ["key"] = "", ["prefix"] = "true" };

    /// <summary>Maximum number of past changes; null for all.</summary>
    public int? MaxChanges { get; private set; }

    /// <summary>Whether the user has not chosen <see cref="MaxChanges"/>, and so may not know of it.</summary>
    public bool IsLimitDefault { get; private set; }

    public bool FollowsNewChanges { get; private set; }

    public bool WritesJson { get; private set; }

    /// <param name="now">The current time, in the time zone of the user.</param>
    /// <param name="zone">The time zone of the user, whose offset may be another on other days; null for the offset of <paramref name="now"/>.</param>
    /// <param name="unknownZone">See <see cref="TerminalZone.FindUnknown()"/>.</param>
    public static ChangesOptions Parse(string[] args, DateTimeOffset now, TimeZoneInfo? zone = null, string? unknownZone = null)
    {
        var options = new ChangesOptions { _now = now, _zone = zone, _unknownZone = unknownZone };
        options.ReadClientArguments(args);
        if (options._since is { } since)
        {
            options.Query["since"] = TextOf(since);
        }

        if (options._until is { } until)
        {
            DateTimeOffset end = TimeText.ResolveEnd(until.Text, until.Time, options._since, zone);
            options.Query["until"] = TextOf(end);
            if (end != until.Time && ChangeListGaps.ExplainLaterEnd(end, now) is { } laterEnd)
            {
                options.Warnings.Add(laterEnd);
            }
        }

        if (unknownZone is not null && options is { WritesJson: false, Errors.Count: 0 })
        {
            options.Warnings.Add($"The time zone of TZ={unknownZone} cannot be loaded, so times are printed in UTC.");
        }

        options.IsLimitDefault = options.MaxChanges is null;
        options.MaxChanges ??= options.Query.ContainsKey("since") ? null : DefaultLimit;
        return options;
    }

    /// <summary>--key and --user are filters here. They have the meaning of the other commands where a filter could not work.</summary>
    protected override void ResolveSharedNames()
    {
        if (Tls is { CertificateFile: not null, KeyFile: null })
        {
            Tls = Tls with { KeyFile = _key };
        }
        else if (_key is not null)
        {
            Query["key"] = _key;
            Query["prefix"] = "false";
        }

        if (Login is null && Query.TryGetValue("user", out string? user) && (Password is not null || user.Contains(':', StringComparison.Ordinal)))
        {
            Login = user;
            AmbiguousUser = Password is null ? user : null;
            Query.Remove("user");
        }
    }

    /// <summary>A flag whose value is passed on as the parameter of the REST API with the same name.</summary>
    private static Flag<ChangesOptions> FilterFlag(string name, string help) => new(name, "", help, (o, v) => o.Query[name] = v);

    private static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private DateTimeOffset ParseTime(string text)
    {
        TerminalZone.RequireKnown(text, _now, _unknownZone);
        return TimeText.TryParse(text, _now, out DateTimeOffset time, _zone)
            ? time
            : throw new FlagFormatException($"must be a time: {TimeText.Advise(text, _now, _zone)}");
    }
}

/// <param name="Changes">Newest first.</param>
/// <param name="Revision">The list has no later change.</param>
/// <param name="IsCut">Whether the limit has left older changes out.</param>
/// <param name="Hint">What else the list leaves out; null for nothing.</param>
internal sealed record PastChanges(List<JsonElement> Changes, long Revision, bool IsCut, string? Hint);

/// <summary>Reads changes from a member over its REST API.</summary>
internal sealed class ChangesRemote(Uri member, ChangesOptions options) : MemberRemote(member, options.Tls, "webetcd-changes")
{
    private const int PageSize = 1000;
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>A filter that this command applies itself, since the text may contain a password, which must not be part of an address.</summary>
    public string? OnlyUser { get; set; }

    public async Task<PastChanges> ListAsync(CancellationToken cancellation)
    {
        var changes = new List<JsonElement>();
        long revision = 0;
        string? cursor = null;
        JsonElement page;
        bool isCut;
        do
        {
            int missing = (options.MaxChanges ?? int.MaxValue) - changes.Count;
            int limit = OnlyUser is null ? Math.Min(PageSize, missing) : PageSize;
            string address = AddressWith(("limit", limit.ToString(CultureInfo.InvariantCulture)), ("cursor", cursor), ("to", revision > 0 ? revision.ToString(CultureInfo.InvariantCulture) : null));
            using HttpResponseMessage response = await Http.GetAsync(new Uri(address, UriKind.Relative), cancellation);
            page = await ReadJsonAsync(response, cancellation);
            revision = revision > 0 ? revision : page.GetProperty("revision").GetInt64();
            JsonElement[] wanted = [.. page.GetProperty("changes").EnumerateArray().Where(IsWanted)];
            changes.AddRange(wanted.Take(missing));
            cursor = page.TryGetProperty("next", out JsonElement nextCursor) ? nextCursor.GetString() : null;
            isCut = cursor is not null || wanted.Length > missing;
        }
        while (cursor is not null && changes.Count < (options.MaxChanges ?? int.MaxValue));
        return new PastChanges(changes, revision, isCut, HintOf(page, isCut ? changes[^1] : null));
    }

    /// <summary>Prints each new change from a revision on. After a lost connection, continues after the last received event.</summary>
    public async Task FollowAsync(long fromRevision, Action<JsonElement> print, CancellationToken cancellation)
    {
        string? lastEventId = null;
        while (true)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(AddressWith(("follow", "true"), ("from", fromRevision.ToString(CultureInfo.InvariantCulture))), UriKind.Relative));
            if (lastEventId is not null)
            {
                request.Headers.Add("Last-Event-ID", lastEventId);
            }

            try
            {
                using HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
                if (!response.IsSuccessStatusCode)
                {
                    await ReadJsonAsync(response, cancellation);
                }

                using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation));
                await foreach ((string? eventId, JsonElement? change) in ReadEventsAsync(lines, cancellation))
                {
                    lastEventId = eventId ?? lastEventId;
                    if (change is { } received && IsWanted(received))
                    {
                        print(received);
                    }
                }
            }
            catch (Exception error)
                when (lastEventId is not null && error is IOException or HttpRequestException { StatusCode: null or >= HttpStatusCode.InternalServerError })
            {
                // The connection was lost. Another request follows.
            }

            await Task.Delay(ReconnectDelay, cancellation);
        }
    }

    /// <summary>A list that its limit has ended after the compacted revision lacks nothing by that compaction.</summary>
    /// <param name="lastAllowed">The change at which the limit has ended the list; null if it is complete.</param>
    private static string? HintOf(JsonElement lastPage, JsonElement? lastAllowed)
    {
        if (lastPage.TryGetProperty("compactRevision", out JsonElement compacted)
            && lastAllowed?.GetProperty("revision").GetInt64() >= compacted.GetInt64())
        {
            return lastPage.TryGetProperty("partial", out _) ? ChangeListGaps.OnlyReadableKeys : null;
        }

        return ChangeLine.TextOf(lastPage, "hint") is { Length: > 0 } hint ? hint : null;
    }

    private static async IAsyncEnumerable<(string? Id, JsonElement? Change)> ReadEventsAsync(StreamReader lines, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        bool isErrorEvent = false;
        while (await lines.ReadLineAsync(cancellation) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                yield return (line[4..], null);
            }
            else if (line.StartsWith("event: problem", StringComparison.Ordinal))
            {
                isErrorEvent = true;
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                var data = JsonElement.Parse(line[6..]);
                yield return isErrorEvent ? throw new HttpRequestException(DetailOf(data), null, HttpStatusCode.Gone) : (null, data);
            }
        }
    }

    private bool IsWanted(JsonElement change) => OnlyUser is null || (change.TryGetProperty("user", out JsonElement user) && user.ValueEquals(OnlyUser));

    private string AddressWith(params (string Name, string? Value)[] extraParameters)
    {
        // A stream of new changes begins at a revision and does not end, so --since and --until do not apply to it.
        bool isFollowing = extraParameters.Any(static parameter => parameter.Name == "follow");
        IEnumerable<(string Name, string? Value)> queryParameters = options.Query.Where(parameter => !isFollowing || parameter.Key is not ("since" or "until")).Select(static parameter => (parameter.Key, (string?)parameter.Value));
        return $"{RestRoot}/changes?" + string.Join('&', queryParameters.Concat(extraParameters).Where(static parameter => parameter.Value is not null).Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}"));
    }
}
