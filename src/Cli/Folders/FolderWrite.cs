using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>
/// Writes a plan, and finds out what a request without an answer has done. Such a request may never have arrived, may continue on its
/// member, or may have ended at any step. The history shows which, because it records this command's own name for each change.
/// </summary>
/// <param name="client">The User-Agent of this command, which no other process has.</param>
internal sealed class FolderWrite(EndpointLoop members, FolderRequest request, FolderPlan plan, string folder, string client, WaitLimits limits)
{
    /// <summary>The number of requests in a row that may write nothing.</summary>
    public const int MaxIdleAttempts = 5;

    private readonly SortedSet<string> _written = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _runs = new(StringComparer.Ordinal);
    private long _readRevision = plan.Revision;

    /// <summary>The keys that are known to be written or deleted.</summary>
    public IReadOnlyCollection<string> Written => _written;

    /// <summary>The IDs of the bulk operations. A repeated request usually continues the first one.</summary>
    public IReadOnlyCollection<string> Runs => _runs;

    /// <summary>0 while no write is known.</summary>
    public long LastRevision { get; private set; }

    /// <summary>Whether a request was sent whose answer has not arrived.</summary>
    public bool HasLostAnswer { get; private set; }

    /// <summary>Whether <see cref="Written"/> has all that the history showed after the last request.</summary>
    public bool IsCounted { get; private set; }

    public bool MayHaveWritten => HasLostAnswer || LastRevision > 0;

    /// <summary>The member's verdict that a key does not end as asked; its forecast while there is no answer.</summary>
    public bool IsPartial { get; private set; } = plan.Answer.IsSet("partial");

    /// <summary>Returns when the whole plan is written.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // The question may have outlasted the member or the login.
        await members.ConnectAsync(cancellation);
        for (int idleAttempts = 0; ;)
        {
            RefusalException? refusal = null;
            try
            {
                if (await TryWriteAsync(cancellation))
                {
                    return;
                }
            }
            catch (RefusalException error) when (MayHaveWritten)
            {
                refusal = error;
            }

            int known = _written.Count;
            await AwaitOwnRunsAsync(cancellation);
            if (plan.Writes.All(key => _written.Contains(key.Name)))
            {
                return;
            }

            // A repeated request can collide with the earlier one. A change by another client makes the next request fail with "changed".
            if (refusal is not null && !(HasLostAnswer && refusal.Code is "keys_skipped" or "not_possible"))
            {
                throw refusal;
            }

            idleAttempts = _written.Count > known ? 0 : idleAttempts + 1;
            if (idleAttempts == MaxIdleAttempts)
            {
                throw (Exception?)refusal ?? new CommandException("no_member", $"The write has failed {MaxIdleAttempts} times in a row.");
            }

            await Task.Delay(limits.Pause, cancellation);
        }
    }

    /// <summary>Returns false if the answer is lost.</summary>
    private async Task<bool> TryWriteAsync(CancellationToken cancellation)
    {
        bool isRepeated = HasLostAnswer;
        (HasLostAnswer, IsCounted) = (true, false);
        JsonElement? result;
        try
        {
            result = await members.TrySendAsync((remote, attempt) => request.WriteAsync(remote, plan, attempt), cancellation);
        }
        catch (HttpRequestException error)
        {
            // The loop lets only final refusals through, also those of a proxy.
            HasLostAnswer = isRepeated;
            if (error is RefusalException refusal)
            {
                Note(refusal.Problem, "lastRevision");
            }

            throw;
        }

        if (result is not { } answer)
        {
            return false;
        }

        HasLostAnswer = isRepeated;
        Note(answer, "lastRevision");
        IsPartial = answer.IsSet("partial");
        _written.UnionWith(answer.ItemsOf("keys").Select(entry => new PlanKey(entry)).Where(key => key.IsWrite).Select(key => key.Name));
        try
        {
            await (isRepeated ? ReadHistoryAsync(cancellation) : Task.CompletedTask);
        }
        catch (Exception error) when (EndpointLoop.IsFailure(error))
        {
            // The change is complete. Only its count may lack the last keys of the earlier request.
        }

        return true;
    }

    /// <summary>
    /// Reads the history until no operation of this command is running. The members count one as running for ten seconds after its
    /// member has died. A request that is sent after that continues it under the same ID.
    /// </summary>
    private async Task AwaitOwnRunsAsync(CancellationToken cancellation)
    {
        await ReadHistoryAsync(cancellation);
        while (_runs.Count > 0 && _written.Count < plan.Writes.Count)
        {
            JsonElement list = await members.GetAsync("runs", cancellation);
            bool isRunning = list.ItemsOf("runs").Any(run => _runs.Contains(run.TextOf("id")) && run.TextOf("state") == "running");
            await Task.Delay(isRunning ? limits.Pause : TimeSpan.Zero, cancellation);
            await ReadHistoryAsync(cancellation);
            if (!isRunning)
            {
                return;
            }
        }
    }

    private async Task ReadHistoryAsync(CancellationToken cancellation)
    {
        IsCounted = false;
        long? revision = null;
        string? cursor = null;
        do
        {
            string target = RestRemote.TargetOf(
                "changes",
                ("key", folder),
                ("prefix", "true"),
                ("client", client),
                ("from", Units.Ordinal(_readRevision + 1)),
                ("limit", Units.Ordinal(ChangesReader.PageSize)),
                ("cursor", cursor));
            JsonElement page = await members.GetAsync(target, cancellation);
            revision ??= page.GetProperty("revision").GetInt64();
            foreach (JsonElement change in page.GetProperty("changes").EnumerateArray())
            {
                _written.Add(new PlanKey(change).Name);
                Note(change, "revision");
            }

            cursor = ChangesReader.NextOf(page);
        }
        while (cursor is not null);
        (_readRevision, IsCounted) = (revision.Value, true);
    }

    private void Note(JsonElement write, string revisionName)
    {
        LastRevision = Math.Max(LastRevision, write.NumberOf(revisionName) ?? 0);
        if (write.TextOf("run") is { Length: > 0 } run)
        {
            _runs.Add(run);
        }
    }
}
