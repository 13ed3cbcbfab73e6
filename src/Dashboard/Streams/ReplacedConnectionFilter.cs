using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Ends the old connection of a page that has connected again. The network can still deliver what the browser wrote to it, and Blazor would
/// handle that: an old text would replace the node's copy of a field, or an old click would be carried out.
/// </summary>
internal sealed class ReplacedConnectionFilter : IHubFilter
{
    private static readonly object CircuitKey = new();

    // The newest open connection of each circuit.
    private readonly ConcurrentDictionary<string, HubCallerContext> _connections = new(StringComparer.Ordinal);

    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        HubCallerContext connection = invocationContext.Context;
        if (CircuitOf(connection) is { } known)
        {
            // Without an entry the newest connection has ended too, and no page would show the result.
            if (_connections.GetValueOrDefault(known) == connection)
            {
                return await next(invocationContext);
            }

            connection.Abort();
            return null;
        }

        object? result = await next(invocationContext);
        string? circuit = invocationContext.HubMethodName switch
        {
            "StartCircuit" => result as string,
            "ConnectCircuit" when result is true => invocationContext.HubMethodArguments[0] as string,
            _ => null,
        };
        if (circuit is not null)
        {
            connection.Items[CircuitKey] = circuit;
            _connections[circuit] = connection;
            connection.ConnectionAborted.Register(() => _connections.TryRemove(KeyValuePair.Create(circuit, connection)));
        }

        return result;
    }

    private static string? CircuitOf(HubCallerContext connection) => connection.Items.TryGetValue(CircuitKey, out object? circuit) ? circuit as string : null;
}
