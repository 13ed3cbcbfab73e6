using System.Diagnostics;
using System.Security.Cryptography;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>The commands <c>webetcd diff</c>, <c>apply</c> and <c>rollback</c>. Each shows a dry run, and the last two then write it.</summary>
internal sealed class FolderCommand : IDisposable
{
    private readonly FolderOptions _options;
    private readonly Terminal _terminal;
    private readonly string _client;
    private readonly EndpointLoop _members;
    private readonly FolderReport _report;

    private FolderCommand(FolderOptions options, Terminal terminal)
    {
        _options = options;
        _terminal = terminal;
        _client = $"webetcd-{options.Command}/{RandomNumberGenerator.GetHexString(12, lowercase: true)}";
        _report = new FolderReport(options, _client);
        string? login = MemberRemote.WithPassword(options.Login);
        _members = new EndpointLoop(
            options.Members,
            member => new RestRemote(member, options.Tls, _client),
            (remote, cancellation) => remote.SignInAsync(login, options.Token, cancellation),
            Report,
            terminal.Limits)
        {
            NeedsCurrentRelease = true,
        };
    }

    public static async Task<int> RunAsync(FolderAction action, string[] args, Terminal terminal, CancellationToken cancellation)
    {
        var options = FolderOptions.Parse(action, args, terminal);
        if (await options.PrintHelpOrErrorsAsync(terminal.Output, terminal.Errors) is { } exitCode)
        {
            return exitCode;
        }

        using FolderCommand command = new(options, terminal);
        return await command.RunAsync(cancellation);
    }

    public void Dispose() => _members.Dispose();

    private static void WriteLines(TextWriter writer, IEnumerable<string> lines) => writer.WriteLine(string.Join(writer.NewLine, lines));

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        try
        {
            await ShowAndWriteAsync(cancellation);
        }
        catch (Exception error) when (EndpointLoop.IsFailure(error))
        {
            _report.Errors.Add(error switch
            {
                OperationCanceledException when cancellation.IsCancellationRequested => new("interrupted", "The command was interrupted."),
                RefusalException refusal => FolderRefusals.Of(refusal, _options, _report.Plan),
                _ => new Refusal((error as CommandException)?.Code ?? "failed", _members.Describe(error)),
            });
        }

        _report.Errors.ForEach(error => Report(error.Detail));
        if (_options.WritesJson)
        {
            _terminal.Output.WriteLine(_report.ToJson(_members.ClusterId));
        }
        else if (_options.Action != FolderAction.Diff)
        {
            WriteLines(_terminal.Output, _report.ResultLines());
        }

        return _report.ExitCode;
    }

    private async Task ShowAndWriteAsync(CancellationToken cancellation)
    {
        SourceDirectory? source = null;
        if (_options.Action != FolderAction.Rollback)
        {
            Task<SourceDirectory> reading = Task.Run(
                () => SourceDirectory.ReadAsync(_options.Directory, _options.Folder, _terminal.Variables, cancellation), cancellation);
            await ShowProgressAsync(reading, "reading the files");
            source = await reading;
        }

        FolderRequest request = new(_options, source);
        Task<FolderPlan> planning = PlanAsync(request, cancellation);
        await ShowProgressAsync(planning, "comparing");
        FolderPlan plan = _report.Plan = await planning;
        Show(plan);
        _report.Errors.AddRange(FolderRefusals.Of(plan, _options));
        if (_options.Action == FolderAction.Diff || _report.Errors.Count > 0)
        {
            return;
        }

        if (plan.Writes.Count > 0)
        {
            await AskAsync(plan, cancellation);
            _report.Write = new FolderWrite(_members, request, plan, _options.Folder, _client, _terminal.Limits);
            await ShowProgressAsync(_report.Write.RunAsync(cancellation), "writing");
        }

        if (_report.Write?.IsPartial ?? plan.Answer.IsSet("partial"))
        {
            string[] left = [.. plan.Keys.Where(key => !key.IsWrite && !key.IsSpared).Select(key => key.Name)];
            string names = left.Length > 0 ? $": {FileProblems.NamesOf(left)}" : "";
            _report.Errors.Add(new Refusal("partial", $"Not all keys are as asked{names}."));
        }
    }

    /// <summary>The operation of an interrupted command goes on. A plan that is made meanwhile lacks the keys that it has yet to write.</summary>
    private async Task<FolderPlan> PlanAsync(FolderRequest request, CancellationToken cancellation)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            FolderPlan plan = await request.PlanAsync(_members, cancellation);
            if (!plan.Answer.IsSet("folderBusy"))
            {
                return plan;
            }

            if (isFirst)
            {
                Report($"Waiting for another bulk operation, which is still writing {AnswerText.Escape(_options.Folder)}.");
            }

            await Task.Delay(_terminal.Limits.Pause, cancellation);
        }
    }

    private void Show(FolderPlan plan)
    {
        if (!_options.WritesJson)
        {
            WriteLines(_terminal.Output, DiffText.LinesOf(plan, _options.Folder, _terminal.HasColors));
        }
        else if (_options is { Action: not FolderAction.Diff, SkipsQuestion: false })
        {
            // The question needs the plan before it, and the output is for a program.
            WriteLines(_terminal.Errors, DiffText.LinesOf(plan, _options.Folder, hasColors: false));
        }
    }

    /// <exception cref="CommandException">The user has not agreed.</exception>
    private async Task AskAsync(FolderPlan plan, CancellationToken cancellation)
    {
        if (_options.SkipsQuestion)
        {
            return;
        }

        string cluster = _members.ClusterName.Length > 0 ? $"{_members.ClusterName} ({_members.ClusterId})" : _members.ClusterId!;
        _terminal.Errors.Write(
            $"Change {Units.Plural(plan.Writes.Count, "key", "keys")} of {AnswerText.Escape(_options.Folder)} "
            + $"in cluster {cluster} at {UrlText.Of(_members.Member)}? [y/N] ");
        string? answer = await Task.Run(_terminal.ReadLine!, cancellation).WaitAsync(cancellation);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new CommandException("declined", "The answer was not yes.");
        }
    }

    private async Task ShowProgressAsync(Task work, string activity)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            await work.WaitAsync(_terminal.Limits.Progress).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
            {
                await work;
                return;
            }

            Report($"Still {activity} after {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s.");
        }
    }

    private void Report(string line) => _terminal.Errors.WriteLine($"webetcd {_options.Command}: {line}");
}
