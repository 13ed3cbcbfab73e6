using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>
/// Base of the forms that compare or change many keys: makes the dry run, and keeps its plan or its error.
/// Only the latest dry run is shown, and nothing replaces a plan while it runs.
/// </summary>
public abstract class BulkComponent : AddressedPage
{
    private protected const string LostRights = "Your roles have changed, and no longer let you read all of these keys.";

    private readonly RequestSequence _reads = new();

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

    /// <summary>The live page replaces this one, and cannot take over a file that was chosen in it.</summary>
    private protected bool IsPrerendered => FirstRequest is not null;

    [CascadingParameter]
    private HttpContext? FirstRequest { get; set; }

    // A plan belongs to one revision, so later changes of the cluster do not change what is shown.
    private protected override Task ClusterChangedAsync() => Task.CompletedTask;

    // A plan is not made again by itself, because the user may be about to run the one that is shown.
    private protected override Task RightsChangedAsync()
    {
        if (Plan?.Keys.All(key => UserRights.MayRead(key.Key) && UserRights.MayRead(key.Source ?? key.Key)) == false)
        {
            DiscardPlan(LostRights);
        }

        return Task.CompletedTask;
    }

    private protected Task PlanAsync(RunRequest request) => PlanAsync(() => Runs.PlanAsync(request, Call), static plan => plan);

    /// <summary>Makes a dry run whose result has more than the plan.</summary>
    /// <param name="read">Must not change what the form shows, because it may be outdated when it ends.</param>
    /// <param name="show">Keeps what the form says about the plan, such as its source, and returns the plan. Called only for the latest dry run.</param>
    private protected Task PlanAsync<T>(Func<Task<T>> read, Func<T, BulkPlan> show) => ReadAsync(read, result => Plan = show(result));

    /// <summary>Removes the plan, also one that is still being read, and shows a problem if there is one.</summary>
    /// <returns>False while the plan runs. It then stays, and the caller must ignore the user's choice.</returns>
    private protected bool DiscardPlan(string? problem)
    {
        if (IsRunning)
        {
            return false;
        }

        _reads.Begin();
        (Plan, Problem, IsReading) = (null, problem, false);
        return true;
    }

    /// <summary>Removes the plan because the user has opened another address. Its run continues, as it does when the page is closed.</summary>
    private protected void LeavePlan()
    {
        IsRunning = false;
        DiscardPlan(null);
    }

    /// <summary>Blocks the run until the next dry run. Called for every typed letter, because the bound fields change only when they lose the focus.</summary>
    private protected void MarkOutdated() => IsOutdated = true;

    private protected Task SetRunningAsync(bool isRunning)
    {
        IsRunning = isRunning;
        return OnRunning.InvokeAsync(isRunning);
    }

    /// <summary>Discards the plan, and shows the result or the error of <paramref name="read"/>, unless a newer read has started meanwhile.</summary>
    /// <returns>Whether the result was shown.</returns>
    private protected async Task<bool> ReadAsync<T>(Func<Task<T>> read, Action<T> show)
    {
        if (!DiscardPlan(null))
        {
            return false;
        }

        RequestSequence.Request request = _reads.Begin();
        (IsReading, IsOutdated) = (true, false);
        StateHasChanged();
        try
        {
            T result = await read();
            if (request.IsLatest)
            {
                show(result);
                return true;
            }
        }
        catch (Exception error) when (error is EtcdException or InvalidDataException or IOException)
        {
            Problem = request.IsLatest ? ErrorText.Of(error) : Problem;
        }
        catch (OperationCanceledException) when (PageClosed.IsCancellationRequested)
        {
            // The page was closed.
        }
        finally
        {
            IsReading &= !request.IsLatest;
        }

        return false;
    }
}
