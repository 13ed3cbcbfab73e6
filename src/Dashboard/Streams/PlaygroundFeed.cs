using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Streams;

/// <summary>State and experiments of the playground for one circuit, shared by the bar and the page Cluster.</summary>
internal sealed class PlaygroundFeed(PageServices services, ICallerService callers)
{
    private readonly IPlaygroundService? _service = services.Find<IPlaygroundService>();

    /// <summary>Whether <c>webetcd playground</c> started this node.</summary>
    public bool Exists => _service is not null;

    /// <summary>The state of the playground; null before the first answer.</summary>
    public PlaygroundView? View { get; private set; }

    /// <summary>Whether the process of the playground does not answer.</summary>
    public bool IsLost { get; private set; }

    public bool IsBusy { get; private set; }

    /// <summary>Result of the last experiment; null before the first.</summary>
    public ExperimentOutcome? Outcome { get; private set; }

    public async Task RefreshAsync(CancellationToken cancellation)
    {
        if (_service is not null)
        {
            PlaygroundView? view = await _service.ReadAsync(cancellation);
            View = view ?? View;
            IsLost = view is null;
        }
    }

    /// <summary>
    /// Runs an experiment, unless one is running, and reads the state after it. The playground's process knows no users, so the role root is checked here.
    /// </summary>
    public async Task DoAsync(Experiment experiment, CallContext call)
    {
        if (_service is null || IsBusy)
        {
            return;
        }

        IsBusy = true;
        try
        {
            Outcome = await callers.MayActAsRootAsync(call)
                ? await _service.DoAsync(experiment, call.Token, call.Cancellation)
                : new ExperimentOutcome(Done: false, PageServices.RootOnly);
            await RefreshAsync(call.Cancellation);
        }
        catch (EtcdException refusal)
        {
            Outcome = new ExperimentOutcome(Done: false, ErrorText.Of(refusal));
        }
        finally
        {
            IsBusy = false;
        }
    }
}
