using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>
/// The command <c>webetcd take-over</c>, which makes a cluster that follows another one independent. Exit codes: 0 done, 1 not done, 2 bad arguments, 3 the result is
/// unknown.
/// </summary>
internal static class TakeOverCommand
{
    private const int NotDone = 1;
    private const int Unknown = 3;

    /// <summary>How long to ask the members for the result after the connection was lost. A new leader needs a few seconds.</summary>
    private static readonly TimeSpan ResultTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors, CancellationToken cancellation)
    {
        var options = TakeOverOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        string? login = MemberRemote.WithPassword(options.Login);
        bool hasBegun = false;
        try
        {
            using TakeOverRemote remote = await TakeOverRemote.ConnectAsync(options, login, cancellation);
            FollowState before = await remote.ReadStateAsync(cancellation);
            await PrintStateAsync(before, options, output);
            if (options.Unfences)
            {
                return await ReturnAsync(remote, before, output, cancellation);
            }

            if (before.Phase == "independent")
            {
                await output.WriteLineAsync("This cluster accepts writes already.", CancellationToken.None);
                bool isFenced = true;
                await foreach (TakeOverStepLine step in options is { Fences: true, IsDryRun: false } ? remote.TakeOverAsync(cancellation) : AsyncEnumerable.Empty<TakeOverStepLine>())
                {
                    isFenced = step.State == "done";
                    await PrintStepAsync(step, output);
                }

                return isFenced ? 0 : NotDone;
            }

            hasBegun = !options.IsDryRun;
            bool hasFailed = false;
            await foreach (TakeOverStepLine step in remote.TakeOverAsync(cancellation))
            {
                hasFailed |= step.State == "failed";
                if (step.State != "running")
                {
                    await PrintStepAsync(step, output);
                }
            }

            if (options.IsDryRun)
            {
                await output.WriteLineAsync(hasFailed ? "Not ready. Nothing was changed." : "Ready. Nothing was changed.", CancellationToken.None);
                return hasFailed ? NotDone : 0;
            }

            FollowState after = await remote.ReadStateAsync(cancellation);
            return after.Phase == "taking-over"
                ? await FindResultAsync(options, login, output, errors)
                : await PrintResultAsync(after, options, output);
        }
        catch (HttpRequestException error) when (error.StatusCode is { } status && (int)status < 500)
        {
            // The member refused the call, so nothing has begun.
            await errors.WriteLineAsync($"webetcd take-over: {ErrorText.Of(error)}", CancellationToken.None);
            return NotDone;
        }
        catch (Exception error) when (IsFailure(error))
        {
            await errors.WriteLineAsync($"webetcd take-over: {DescribeInterruption(error, options, hasBegun, cancellation)}", CancellationToken.None);
            return hasBegun ? await FindResultAsync(options, login, output, errors) : NotDone;
        }
    }

    private static string DescribeInterruption(Exception error, TakeOverOptions options, bool hasBegun, CancellationToken cancellation) =>
        cancellation.IsCancellationRequested ? "interrupted"
        : hasBegun && error is not HttpRequestException { StatusCode: not null } ? "the member that reported the steps stopped answering"
        : TlsHints.Describe(error, options.Members[^1]);

    private static bool IsFailure(Exception error) => error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException or JsonException or CryptographicException;

    /// <summary>The cluster goes on without this command, so ask its members how the takeover has ended.</summary>
    private static async Task<int> FindResultAsync(TakeOverOptions options, string? login, TextWriter output, TextWriter errors)
    {
        await output.WriteLineAsync("The cluster continues the takeover automatically. Waiting for its result…");
        using var timeout = new CancellationTokenSource(ResultTimeout);
        while (!timeout.IsCancellationRequested)
        {
            try
            {
                using TakeOverRemote remote = await TakeOverRemote.ConnectAsync(options, login, timeout.Token);
                FollowState state = await remote.ReadStateAsync(timeout.Token);
                if (state.Phase is "independent" or "following")
                {
                    return await PrintResultAsync(state, options, output);
                }
            }
            catch (Exception error) when (IsFailure(error))
            {
                // No member answers at the moment.
            }

            await Task.Delay(RetryInterval, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await errors.WriteLineAsync("The result is unknown. At most one of the two clusters accepts writes; run the command again when a member answers.");
        return Unknown;
    }

    private static async Task PrintStateAsync(FollowState state, TakeOverOptions options, TextWriter output)
    {
        await output.WriteLineAsync($"Source: {state.Source}");
        await output.WriteLineAsync(state.Phase switch
        {
            "copying" => "State:  the first copy is not complete yet",
            "independent" => "State:  this cluster has taken over",
            "taking-over" => "State:  a takeover is under way",
            _ when state.HasOtherHistory => "State:  copying has stopped",
            _ => $"State:  following, {state.Lag} revisions behind{(state.WritesPerSecond > 0 ? $"; clients write {state.WritesPerSecond:0.#} revisions a second there" : "")}",
        });
        if (state.Problem is { } problem)
        {
            await output.WriteLineAsync($"Problem: {problem}");
        }

        if (state is { HasOtherHistory: true, Phase: not "independent" })
        {
            await output.WriteLineAsync(
                "This cluster may hold the only record of the last writes, so first run etcdctl snapshot save against it.");
            await output.WriteLineAsync($"  to keep its history:   stop the source, then {options.CommandWith("--without-source")}");
            await output.WriteLineAsync("  to keep the source's:  start this cluster with empty data directories");
        }

        await output.WriteLineAsync();
    }

    private static Task PrintStepAsync(TakeOverStepLine step, TextWriter output)
    {
        string mark = step.State switch
        {
            "done" => "done   ",
            "failed" => "FAILED ",
            _ => "to do  ",
        };
        return output.WriteLineAsync($"  {mark} {step.Name}{(step.Detail.Length > 0 ? $": {step.Detail}" : "")}");
    }

    private static async Task<int> PrintResultAsync(FollowState state, TakeOverOptions options, TextWriter output)
    {
        await output.WriteLineAsync();
        if (state.Phase != "independent")
        {
            await output.WriteLineAsync($"Not taken over. This cluster still follows {state.Source}.");
            if (options.Fences)
            {
                await output.WriteLineAsync("If the source was fenced, it refuses writes until this cluster has reached it and removed the fence.");
                await output.WriteLineAsync("To check that, run etcdctl alarm list against the source.");
            }

            return NotDone;
        }

        await output.WriteLineAsync("This cluster accepts writes. Point the clients here; their watches continue from their next revision.");
        await output.WriteLineAsync(options is { Fences: true, AcceptsLostSource: false }
            ? $"Stop {state.Source} soon: while etcd 3.4 or 3.5 is fenced, any client can change its users."
            : $"Stop {state.Source} now, and keep it stopped: it may still accept writes, and they are not replicated to this cluster.");
        await output.WriteLineAsync("Remove --follow and the --follow-* flags only after that, because they keep alive the leases that "
            + "clients still renew at the source.");
        await output.WriteLineAsync();
        await output.WriteLineAsync("To roll back:");
        await output.WriteLineAsync($"  before the first write here:  {options.CommandWith("--unfence")}");
        await output.WriteLineAsync("  later:                        stop the clients, etcdctl snapshot save, stop this cluster, etcdutl snapshot restore");
        return 0;
    }

    private static async Task<int> ReturnAsync(TakeOverRemote remote, FollowState before, TextWriter output, CancellationToken cancellation)
    {
        await remote.ReturnAsync(cancellation);
        await output.WriteLineAsync($"This cluster follows {before.Source} again, which accepts writes within some seconds.", CancellationToken.None);
        return 0;
    }
}

internal sealed class TakeOverOptions() : ClientOptions<TakeOverOptions>("take-over", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd take-over [flags]
        Makes a standby cluster (one started with --follow) take over from its source: waits for the last
        revision, compares both histories, and accepts writes. If a step fails, the source remains the active cluster.
        It needs --fence, --fence=false or --without-source, unless it is a --dry-run or --unfence.
        --endpoints names members of the standby, not of the source.
        Exit codes: 0 done, or ready with --dry-run; 1 not done; 2 bad arguments; 3 no member answers, so the result is unknown.
        """;

    private static readonly Flag<TakeOverOptions>[] Flags =
    [
        new("dry-run", "false", "Change nothing; show the steps and what is missing.", (o, v) => o.IsDryRun = FlagText.ParseBoolean(v)) { IsSwitch = true },
        new(
            "fence",
            null,
            "Block writes at the source first (with a CORRUPT alarm), so that no write is lost\n    while clients still write there. "
                + "Reads and watches there continue.\n    With --fence=false, both clusters accept writes afterwards.",
            (o, v) => o._fences = FlagText.ParseBoolean(v)) { IsSwitch = true },
        new("unfence", "false", "Become a standby again and unblock writes at the source. Only possible until the first write here.", (o, v) => o.Unfences = FlagText.ParseBoolean(v)) { IsSwitch = true },
        new("without-source", "false", "Take over even if the source does not answer, or was restored or replaced.\n    Its last writes may be missing, and it must not accept writes again.", (o, v) => o.AcceptsLostSource = FlagText.ParseBoolean(v)) { IsSwitch = true },
    ];

    /// <summary>Null if the flag is not given.</summary>
    private bool? _fences;

    public bool IsDryRun { get; private set; }

    public bool Fences => _fences == true;

    public bool Unfences { get; private set; }

    public bool AcceptsLostSource { get; private set; }

    public static TakeOverOptions Parse(string[] args)
    {
        var options = new TakeOverOptions();
        options.ReadClientArguments(args);
        if (options.Unfences && (options.Fences || options.IsDryRun || options.AcceptsLostSource))
        {
            options.Errors.Add("--unfence rolls a takeover back, so it cannot be combined with --fence, --dry-run or --without-source.");
        }

        if (options is { _fences: null, AcceptsLostSource: false, IsDryRun: false, Unfences: false, Errors.Count: 0 })
        {
            options.Errors.Add("Choose what happens to the source: --fence blocks its writes. --fence=false leaves it writable, "
                + "and its later writes never reach this cluster. --without-source is for a source that is lost.");
        }

        return options;
    }

    /// <summary>This command for the same members, with another flag. It asks for the password.</summary>
    public string CommandWith(string flag) =>
        CommandText.Of(["webetcd", "take-over", flag, $"--endpoints={string.Join(',', UrlText.Of(Members))}", .. AccessFlags(Login?.Split(':')[0])]);
}

/// <summary>How a cluster follows another one, as the REST API describes it.</summary>
internal sealed record FollowState(string Phase, string Source, long Lag, double WritesPerSecond, string? Problem, bool HasOtherHistory);

/// <summary>A step of a takeover that has begun or ended.</summary>
internal sealed record TakeOverStepLine(string Name, string State, string Detail);

/// <summary>Controls a takeover through the REST API of a member.</summary>
internal sealed class TakeOverRemote : MemberRemote
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);
    private readonly TakeOverOptions _options;

    private TakeOverRemote(Uri member, TakeOverOptions options)
        : base(member, options.Tls, "webetcd-take-over") => _options = options;

    /// <summary>Connects to the first member that answers.</summary>
    /// <exception cref="HttpRequestException">No member answers, or one refuses the user.</exception>
    public static async Task<TakeOverRemote> ConnectAsync(TakeOverOptions options, string? login, CancellationToken cancellation)
    {
        for (int i = 0; ; i++)
        {
            TakeOverRemote remote = new(options.Members[i], options);
            try
            {
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                timeout.CancelAfter(AnswerTimeout);
                await remote.SignInAsync(login, timeout.Token);
                await remote.ReadStateAsync(timeout.Token);
                return remote;
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
            {
                remote.Dispose();
                cancellation.ThrowIfCancellationRequested();
                if (i == options.Members.Count - 1 || error is HttpRequestException { StatusCode: not null and < System.Net.HttpStatusCode.InternalServerError })
                {
                    string member = UrlText.Of(options.Members[i]);
                    throw error switch
                    {
                        HttpRequestException { StatusCode: { } status } => new HttpRequestException($"{member}: {error.Message}", null, status),
                        HttpRequestException => error,
                        _ => new HttpRequestException($"{member} does not answer"),
                    };
                }
            }
        }
    }

    public async Task<FollowState> ReadStateAsync(CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/follow", UriKind.Relative), cancellation);
        JsonElement state = await ReadJsonAsync(response, cancellation);
        return new FollowState(
            state.GetProperty("phase").GetString()!,
            state.GetProperty("source").GetString()!,
            state.GetProperty("lag").GetInt64(),
            state.GetProperty("sourceWritesPerSecond").GetDouble(),
            state.TryGetProperty("problem", out JsonElement problem) ? problem.GetString() : null,
            state.TryGetProperty("otherHistory", out JsonElement otherHistory) && otherHistory.GetBoolean());
    }

    public async IAsyncEnumerable<TakeOverStepLine> TakeOverAsync([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        string address = $"{RestRoot}/follow/take-over?dryRun={Text(_options.IsDryRun)}&fence={Text(_options.Fences)}&withoutSource={Text(_options.AcceptsLostSource)}";
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(address, UriKind.Relative));
        using HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            await ReadJsonAsync(response, cancellation);
        }

        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation));
        while (await lines.ReadLineAsync(cancellation) is { } line)
        {
            var step = JsonElement.Parse(line);
            yield return new TakeOverStepLine(step.GetProperty("step").GetString()!, step.GetProperty("state").GetString()!, step.GetProperty("detail").GetString()!);
        }
    }

    public async Task ReturnAsync(CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.PostAsync(new Uri($"{RestRoot}/follow/return", UriKind.Relative), null, cancellation);
        await ReadJsonAsync(response, cancellation);
    }

    private static string Text(bool value) => value ? "true" : "false";
}
