using Microsoft.AspNetCore.Components;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>Base of the forms that compare or change many keys: makes the dry run, and keeps its plan or its error.</summary>
public abstract class BulkComponent : AddressedPage
{
    private int _lastRead;

    /// <summary>The keys of the action. Not set for a form that reads them from the address of the page.</summary>
    [Parameter]
    public KeyScope Scope { get; set; } = null!;

    /// <summary>Called with true when a run starts, and with false when it ends.</summary>
    [Parameter]
    public EventCallback<bool> OnRunning { get; set; }

    /// <summary>Called when the user opens the written keys.</summary>
    [Parameter]
    public EventCallback OnClose { get; set; }

    private protected BulkPlan? Plan { get; private set; }

    private protected string? Problem { get; set; }

    private protected bool IsReading { get; private set; }

    private protected bool IsRunning { get; private set; }

    /// <summary>The form has changed since the dry run that is shown.</summary>
    private protected bool IsOutdated { get; private set; }

    // A plan belongs to one revision, so later changes of the cluster do not change what is shown.
    private protected override Task ClusterChangedAsync() => Task.CompletedTask;

    /// <summary>Makes a dry run. <paramref name="plan"/> gets the rules that say which keys the user can write.</summary>
    private protected async Task PlanAsync(Func<KeyRules, Task<BulkPlan>> plan)
    {
        BulkPlan? newPlan = null;
        bool isLast = await ReadAsync(async () => newPlan = await plan(await ReadRulesAsync()));
        Plan = isLast ? newPlan : Plan;
    }

    private protected Task PlanKeysAsync(Func<BulkPlanner, Task<BulkPlan>> plan) => PlanAsync(rules => plan(new BulkPlanner(GetKeysWithSecrets(), rules)));

    private protected async Task<KeyRules> ReadRulesAsync() =>
        new(await WriteRights.OfAsync(Get<IAccessService>(), Call), key => IsMasked(key)) { MostKeys = Runs.MostKeys };

    /// <summary>Removes the plan, and shows a problem if there is one.</summary>
    private protected void DiscardPlan(string? problem)
    {
        _lastRead++;
        (Plan, Problem, IsReading) = (null, problem, false);
    }

    /// <summary>Blocks the run until the next dry run. Called for every typed letter, because the bound fields change only when they lose the focus.</summary>
    private protected void MarkOutdated() => IsOutdated = true;

    private protected Task SetRunningAsync(bool isRunning)
    {
        IsRunning = isRunning;
        return OnRunning.InvokeAsync(isRunning);
    }

    /// <summary>Runs <paramref name="read"/> and shows its error. Returns false if a newer read has started meanwhile, so that the result must be dropped.</summary>
    private protected async Task<bool> ReadAsync(Func<Task> read)
    {
        int readNumber = ++_lastRead;
        (Plan, Problem, IsReading, IsOutdated) = (null, null, true, false);
        StateHasChanged();
        try
        {
            await read();
        }
        catch (Exception error) when (error is EtcdException or InvalidDataException or IOException)
        {
            Problem = readNumber == _lastRead ? ErrorText.Of(error) : Problem;
        }
        catch (OperationCanceledException) when (PageClosed.IsCancellationRequested)
        {
            // The page was closed.
        }
        finally
        {
            IsReading = readNumber != _lastRead && IsReading;
        }

        return readNumber == _lastRead;
    }
}
