using System.Globalization;
using System.Text;
using System.Text.Json;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd changes</c>, which lists who changed which keys. Exit codes: 0 done, 1 failed, 2 bad arguments.</summary>
internal sealed class ChangesCommand(ChangesOptions options, Terminal terminal)
{
    private const int Failed = 1;

    /// <summary>Asks the user for the password once for all members.</summary>
    private string? _login = MemberRemote.WithPassword(options.Login);

    /// <summary>A filter that this command applies itself, since the text may contain a password, which must not be part of an address.</summary>
    private string? _onlyUser;

    public static async Task<int> RunAsync(string[] args, Terminal terminal, CancellationToken cancellation)
    {
        var options = ChangesOptions.Parse(args, DateTimeOffset.Now, TimeZoneInfo.Local, TerminalZone.FindUnknown(), terminal.Variables);
        return await options.PrintHelpOrErrorsAsync(terminal.Output, terminal.Errors)
            ?? await new ChangesCommand(options, terminal).RunAsync(cancellation);
    }

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        using EndpointLoop members = new(
            options.Members, member => new RestRemote(member, options.Tls, "webetcd-changes"), SignInAsync, Report, terminal.Limits)
        {
            NeedsCurrentRelease = options.ShowsValues,
        };
        try
        {
            // The login decides whether --user is a filter.
            await members.ConnectAsync(cancellation);
            ChangesReader reader = new(members, options, _onlyUser, terminal.Limits);
            PastChanges past = await reader.ListAsync(cancellation);
            PrintPast(past);
            if (options.FollowsNewChanges)
            {
                await reader.FollowAsync(past.Revision + 1, Print, cancellation);
            }

            return 0;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception error) when (EndpointLoop.IsFailure(error))
        {
            Report(members.Describe(error));
            return Failed;
        }
    }

    private async Task SignInAsync(RestRemote remote, CancellationToken cancellation)
    {
        try
        {
            await remote.SignInAsync(_login, options.Token, cancellation);
        }
        catch (HttpRequestException error) when (options.AmbiguousUser is { } user && MayGoOnWithoutLogin(error))
        {
            // The text may be a name with a colon, like those in the certificates of Kubernetes.
            Report($"--user filters the list, because it is no login: {error.Message}");
            (_login, _onlyUser) = (null, user);
        }
    }

    private bool MayGoOnWithoutLogin(HttpRequestException error) => error.Message == EtcdErrors.AuthNotEnabled.Message
        || (error.Message == EtcdErrors.AuthFailed.Message && options.Tls.CertificateFile is not null);

    /// <summary>Prints the oldest change first.</summary>
    private void PrintPast(PastChanges past)
    {
        List<JsonElement> changes = past.Changes;
        if (changes.Count == 0 && _onlyUser is not null && !options.FollowsNewChanges)
        {
            // A mistyped password must not look like "nothing has changed".
            throw new CommandException("bad_password", "--user is neither a login nor the user of a change. Correct it, or leave it out.");
        }

        foreach (JsonElement change in Enumerable.Reverse(changes))
        {
            Print(change);
        }

        if (past.Hint is { } hint)
        {
            Report(hint);
        }

        if (past.IsCut && options is { IsLimitDefault: true, FollowsNewChanges: false })
        {
            Report($"Only the newest {changes.Count} changes are listed. For more, give --limit or --since.");
        }
    }

    private void Print(JsonElement change) => terminal.Output.WriteLine(options.WritesJson
        ? Encoding.UTF8.GetString(JsonText.Of(change))
        : string.Join(
            terminal.Output.NewLine,
            [ChangeLine.Of(change, TimeZoneInfo.Local), .. options.ShowsValues ? change.DiffLinesOf(terminal.HasColors) : []]));

    private void Report(string line) => terminal.Errors.WriteLine($"webetcd changes: {line}");
}

/// <summary>Formats a change as one line of text.</summary>
internal static class ChangeLine
{
    private static readonly (string Separator, string Property)[] Origin =
        [(", token ", "token"), (", ", "way"), (", ", "client"), (" from ", "address")];

    public static string Of(JsonElement change, TimeZoneInfo zone)
    {
        string time = change.TryGetProperty("time", out JsonElement changedAt)
            ? TimeText.FormatLocal(changedAt.GetDateTimeOffset(), zone, "yyyy-MM-dd HH:mm:ss")
            : "(time unknown)     ";
        string user = change.TextOf("user") is { Length: > 0 } name ? name : "-";
        string key = change.TryGetProperty("key64", out JsonElement bytes) ? "base64:" + bytes.GetString() : change.TextOf("key");
        var line = new StringBuilder(string.Create(
            CultureInfo.InvariantCulture, $"{time}  {user,-12} {change.TextOf("kind")}  {key}  (revision {change.TextOf("revision")}"));
        foreach ((string separator, string property) in Origin)
        {
            string value = change.TextOf(property);
            line.Append(value.Length > 0 ? separator + value : "");
        }

        string note = change.TextOf("note");
        return line.Append(')').Append(note.Length > 0 ? $"  # {note}" : "").ToString();
    }
}
