using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Work;

/// <summary>
/// The way in for all large work of one node, except the reads and writes of the APIs. Work runs with a <see cref="Grant"/> of the share
/// <see cref="MemoryBudget.Work"/>. Work that outgrows its grant is abandoned, and repeated with a larger one, so nothing waits for a
/// grant while it has one. <b>All delegates may therefore run again, and must have no side effects before their last large step.</b>
/// The methods throw an <see cref="EtcdException"/> if the call has waited too long. Thread-safe.
/// </summary>
public sealed class Ledger(MemoryBudget memory, TimeProvider time)
{
    internal MemoryBudget Memory => memory;

    internal GrantQueue Grants { get; } = new(memory, time);

    internal WorkThreads Threads { get; } = new(memory);

    /// <summary>Runs code that calls <see cref="Interpretation"/>. Brief work needs no grant, and runs at once.</summary>
    internal async ValueTask<T> InterpretAsync<T>(Func<T> work, CallContext call) =>
        await Threads.TryOnPoolAsync(work, call.Cancellation) is (true, var result)
            ? result
            : await RunAsync(WorkKind.Value, () => Threads.RunOnValueThreadAsync(work, call.Cancellation), call);

    /// <summary>Runs code that reads values and interprets them. It needs no grant until it meets a large one (<see cref="Grant.Expect"/>).</summary>
    internal async Task<T> ReadAsync<T>(Func<Task<T>> body, CallContext call)
    {
        if (Grant.Current is not null)
        {
            return await body();
        }

        using (Grant empty = new(bytes: 0, WorkKind.ValueBytesOf(memory), canGrow: true, static () => { }))
        {
            if (await empty.TryAsync(body) is (true, var result))
            {
                return result;
            }
        }

        return await RunAsync(WorkKind.Value, body, call);
    }

    /// <summary>Runs the body with a grant.</summary>
    internal async Task<T> RunAsync<T>(WorkKind kind, Func<Task<T>> body, CallContext call)
    {
        if (IsCovered(kind))
        {
            return await body();
        }

        for (; ; kind = kind.Larger!)
        {
            using Grant grant = await Grants.EnterAsync(kind, call);
            if (await grant.TryAsync(body) is (true, var result))
            {
                return result;
            }
        }
    }

    /// <summary>Enumerates with a grant.</summary>
    /// <param name="resume">Returns the items that the caller has not yet got.</param>
    internal async IAsyncEnumerable<T> StreamAsync<T>(WorkKind kind, Func<IAsyncEnumerable<T>> resume, CallContext call)
    {
        if (IsCovered(kind))
        {
            await foreach (T item in resume())
            {
                yield return item;
            }

            yield break;
        }

        for ((bool IsDone, bool HasItem) step = default; !step.IsDone; kind = kind.Larger!)
        {
            using Grant grant = await Grants.EnterAsync(kind, call);
            await using IAsyncEnumerator<T> items = resume().GetAsyncEnumerator();
            while ((step = await grant.TryAsync(() => items.MoveNextAsync().AsTask())).HasItem)
            {
                yield return items.Current;
            }
        }
    }

    /// <exception cref="GrantTooSmallException">The outer work must be repeated with a larger grant.</exception>
    private bool IsCovered(WorkKind kind) => Grant.Current switch
    {
        null => false,
        { CanGrow: true } outer when kind.BytesIn(memory) > outer.Bytes => throw new GrantTooSmallException(),
        _ => true,
    };
}
