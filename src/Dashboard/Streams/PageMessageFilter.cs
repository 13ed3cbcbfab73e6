using System.Reflection;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Logic.Messages;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Counts the arguments of a page's messages, and joins an argument that pieces.js has sent ahead of its message. The pieces are chunks of
/// Blazor's streams, with an ID that Blazor does not use. The filter takes them itself, because a stream that a component opens would
/// arrive after later events, needs a circuit, and ends that circuit when the node pauses. SignalR runs one call of a connection at a time.
/// </summary>
internal sealed class PageMessageFilter : IHubFilter
{
    public const string ChunkMethod = "ReceiveJSDataChunk";
    public const long StreamId = -1;

    /// <summary>Begins the result of a call whose text was refused. An exception would be logged as an error.</summary>
    public const string RefusalMark = "refused: ";

    /// <summary>The charge of a page covers shorter arguments.</summary>
    public const int UncountedCharacters = 2048;

    private static readonly object ArrivingKey = new();

    public ValueTask<object?> InvokeMethodAsync(
        HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        HubCallerContext connection = invocationContext.Context;
        Arriving? arriving = ArrivingOf(connection);
        if (invocationContext is { HubMethodName: ChunkMethod, HubMethodArguments: [StreamId, _, byte[] piece, _] })
        {
            (arriving ?? Begin(invocationContext)).Text.Add(piece);
            return new(true);
        }

        if (arriving is not null && LongArgumentOf(invocationContext.HubMethodName) is (int index, bool isJson))
        {
            connection.Items.Remove(ArrivingKey);
            return InvokeWithTextAsync(invocationContext, next, arriving, index, isJson);
        }

        int characters = invocationContext.HubMethodArguments.Sum(static argument => (argument as string)?.Length ?? 0);
        return characters > UncountedCharacters ? InvokeCountedAsync(invocationContext, next, characters) : next(invocationContext);
    }

    /// <summary>The arguments that a user can make long. pieces.js has the same list.</summary>
    private static (int Index, bool IsJson)? LongArgumentOf(string method) => method switch
    {
        "BeginInvokeDotNetFromJS" => (4, true),
        "EndInvokeJSFromDotNet" => (2, true),
        "OnLocationChanged" => (0, false),
        "OnLocationChanging" or "StartCircuit" => (1, false),
        _ => null,
    };

    private static Arriving? ArrivingOf(HubCallerContext connection) =>
        connection.Items.TryGetValue(ArrivingKey, out object? arriving) ? (Arriving?)arriving : null;

    private static IMessageHold? NewHold(HubInvocationContext call) => call.Context.Features.Get<IMessageMemory>()?.NewHold();

    private static Arriving Begin(HubInvocationContext chunk)
    {
        LongText text = new(NewHold(chunk), (TimeProvider)chunk.ServiceProvider.GetService(typeof(TimeProvider))!);
        Arriving arriving = new(text, chunk.HubMethod, chunk.Context.ConnectionAborted.Register(text.Dispose));
        chunk.Context.Items[ArrivingKey] = arriving;
        return arriving;
    }

    private static async ValueTask<object?> InvokeCountedAsync(
        HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next, int characters)
    {
        Task<object?> result;

        // The hub decodes its arguments before it first waits. It may then wait for a client that does not read.
        using (IMessageHold? hold = NewHold(call))
        {
            if (hold is not null)
            {
                await hold.HoldArgumentsAsync(characters, call.Context.ConnectionAborted);
            }

            result = next(call).AsTask();
        }

        return await result;
    }

    private static async ValueTask<object?> InvokeWithTextAsync(
        HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next, Arriving arriving, int index, bool isJson)
    {
        await arriving.Abort.DisposeAsync();
        using LongText text = arriving.Text;
        object?[] arguments = [.. call.HubMethodArguments];
        arguments[index] = await text.ReadAsync(isJson, call.Context.ConnectionAborted);
        if (text.Refusal is { } refusal)
        {
            return RefusalMark + refusal;
        }

        object? result = await next(new(call.Context, call.ServiceProvider, call.Hub, call.HubMethod, arguments));

        // The hub only queues the call for the circuit. It answers a chunk from the same queue, so the text is counted until its turn.
        await next(new(call.Context, call.ServiceProvider, call.Hub, arriving.Chunks, [StreamId, 0L, Array.Empty<byte>(), null]));
        return result;
    }

    private sealed record Arriving(LongText Text, MethodInfo Chunks, CancellationTokenRegistration Abort);
}
