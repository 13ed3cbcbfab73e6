using System.Reflection;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>
/// Sends every request with a secret in each field that may contain one, as root and with a rejected token. No secret may reach the audit log.
/// </summary>
public sealed class SecretsTests
{
    private const string Mark = "S3CRET";
    private static readonly TimeSpan LongestCall = TimeSpan.FromMilliseconds(300);

    private static readonly Type[] Contracts =
    [
        typeof(IKeyValueService), typeof(ILeaseService), typeof(IClusterService), typeof(IMaintenanceService), typeof(IAuthService), typeof(ILockService), typeof(IElectionService),
    ];

    /// <summary>Fields with names. Every other text or byte field counts as a secret, so a new field does until it is added here.</summary>
    private static readonly HashSet<string> Names = ["key", "range_end", "name", "user", "role", "peerURLs", "version"];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task No_secret_is_written()
    {
        await using AuditedNode audited = await AuditedNode.StartAsync("--audit-log-reads");
        await audited.Node.EnableAsync();
        CallContext root = await audited.Node.LoginAsync("root", "rpw");
        CallContext liar = new() { Token = Mark + ".1", Peer = "10.0.0.7:1" };
        List<string> called = [];
        foreach (MethodInfo method in Contracts.SelectMany(contract => contract.GetMethods()).OrderBy(method => method.Name == nameof(IAuthService.DisableAsync)))
        {
            object service = typeof(Security.AuthNode).GetMethod(nameof(Security.AuthNode.Get))!.MakeGenericMethod(method.DeclaringType!).Invoke(audited.Node, null)!;
            foreach (CallContext caller in new[] { liar, root })
            {
                await CallAsync(service, method, caller);
            }

            // A page of leases is logged under the name of the whole list.
            if (method.ReturnType != typeof(ValueTask<LeasePage>))
            {
                called.Add(method.Name);
            }
        }

        string text = await audited.TextAsync();
        Assert.DoesNotContain(Mark, text, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(Mark)), text, StringComparison.Ordinal);
        Assert.DoesNotContain(root.Token!, text, StringComparison.Ordinal);
        Assert.DoesNotContain("$2a$", text, StringComparison.Ordinal);

        // A request without a line would prove nothing.
        string[] methods = [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line).GetProperty("method").GetString()!).Distinct()];
        Assert.Equal(called.Count, methods.Length);
    }

    private static async Task CallAsync(object service, MethodInfo method, CallContext caller)
    {
        using var end = new CancellationTokenSource(LongestCall);
        var context = new CallContext { Token = caller.Token, Peer = caller.Peer, Cancellation = end.Token };
        object request = Activator.CreateInstance(method.GetParameters()[0].ParameterType)!;
        if (request is IMessage message)
        {
            Fill(message, depth: 0);
        }

        try
        {
            object answer = method.Invoke(service, BindingFlags.DoNotWrapExceptions, null, [request, context], null)!;
            if (answer.GetType().GetInterfaces().Any(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IAsyncEnumerable<>)))
            {
                await (Task)typeof(SecretsTests).GetMethod(nameof(DrainAsync), BindingFlags.NonPublic | BindingFlags.Static)!
                    .MakeGenericMethod(method.ReturnType.GetGenericArguments()[0]).Invoke(null, [answer, end.Token])!;
            }
            else
            {
                await (Task)answer.GetType().GetMethod(nameof(ValueTask<int>.AsTask))!.Invoke(answer, null)!;
            }
        }
        catch (Exception expected) when (expected is EtcdException or OperationCanceledException)
        {
            // The request was rejected, or its subject does not exist.
        }
    }

    private static async Task DrainAsync<T>(IAsyncEnumerable<T> answers, CancellationToken cancellation)
    {
        await foreach (T _ in answers.WithCancellation(cancellation))
        {
        }
    }

    /// <summary>Gives every field a value.</summary>
    private static void Fill(IMessage message, int depth)
    {
        foreach (FieldDescriptor field in message.Descriptor.Fields.InDeclarationOrder())
        {
            object? value = field.FieldType switch
            {
                FieldType.String => Names.Contains(field.Name) ? "name" : Mark,
                FieldType.Bytes => ByteString.CopyFromUtf8(Names.Contains(field.Name) ? "name" : Mark),
                FieldType.Message when depth < 3 => Filled(field.MessageType, depth + 1),
                _ => null,
            };
            if (value is null || (field.ContainingOneof is not null && field.Name is "request_range"))
            {
                continue;
            }

            if (field.IsRepeated)
            {
                ((System.Collections.IList)field.Accessor.GetValue(message)).Add(value);
            }
            else
            {
                field.Accessor.SetValue(message, value);
            }
        }
    }

    private static IMessage Filled(MessageDescriptor type, int depth)
    {
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        Fill(message, depth);
        return message;
    }
}
