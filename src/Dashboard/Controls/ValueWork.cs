using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Controls;

/// <summary>
/// What a component makes of a value. Small values give their result at once. For others, the component shows a <see cref="WaitingNote"/>
/// and renders again later, so that no thread blocks while it renders.
/// </summary>
/// <param name="render">Renders the component again.</param>
internal sealed class ValueWork<TKey, T>(Ledger ledger, Action render)
    where T : class
{
    private (TKey Key, T Result)? _done;

    /// <summary>Await it in a lifecycle method, so that a prerendered page has the result.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Why the last wait has ended without a result. The next call of <see cref="Of"/> waits again.</summary>
    public EtcdError? Refusal { get; private set; }

    /// <summary>Returns null while the result for this key is not there. Call it for each render.</summary>
    /// <param name="work">It may run on another thread, so it must use only what it has captured.</param>
    public T? Of(TKey key, Func<T> work, CallContext call)
    {
        if (ResultOf(key) is null && Completion.IsCompleted)
        {
            _done = null;
            ValueTask<T> running = ledger.InterpretAsync(work, call);
            if (running.IsCompletedSuccessfully)
            {
                (_done, Refusal) = ((key, running.Result), null);
            }
            else
            {
                Completion = AwaitAsync(key, running);
            }
        }

        return ResultOf(key);
    }

    private T? ResultOf(TKey key) => _done is { } done && EqualityComparer<TKey>.Default.Equals(done.Key, key) ? done.Result : null;

    private async Task AwaitAsync(TKey key, ValueTask<T> running)
    {
        // The caller may be rendering.
        await Task.Yield();
        try
        {
            (_done, Refusal) = ((key, await running), null);
        }
        catch (EtcdException error)
        {
            Refusal = error.Error;
        }
        catch (OperationCanceledException)
        {
            return;
        }

        // The render may begin the work for a newer key.
        Completion = Task.CompletedTask;
        render();
    }
}
