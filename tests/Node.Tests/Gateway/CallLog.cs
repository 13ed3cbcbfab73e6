using System.Reflection;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>Passes calls on to a service, and lists the names of their methods.</summary>
public class CallLog : DispatchProxy
{
    private object _service = null!;
    private List<string> _names = null!;

    public static T Around<T>(T service, List<string> names)
        where T : class
    {
        T proxy = Create<T, CallLog>();
        var log = (CallLog)(object)proxy;
        (log._service, log._names) = (service, names);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        lock (_names)
        {
            _names.Add(targetMethod!.Name);
        }

        return targetMethod.Invoke(_service, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
    }
}
