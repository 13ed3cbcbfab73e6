using System.Reflection;
using System.Xml.Linq;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Tests.Calls;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests;

/// <summary>Generic code that Blazor finds only by reflection is named for the compiler of native code.</summary>
public sealed class NativeCodeTests
{
    private const BindingFlags All = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly XDocument Names = XDocument.Load(Path.Combine(SolutionFolder.Path, "src", "Node", "NativeCode.rd.xml"));

    /// <summary>Blazor converts the text of a field to an enumeration with a generic method.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Enumerations_that_fields_are_bound_to_are_named() => Assert.Equal(
        Lines(TypesOfCalls(nameof(EventCallbackFactoryBinderExtensions.CreateBinder)).Where(type => type.IsEnum).Select(type => $"{type.FullName}, {type.Assembly.GetName().Name}")),
        Lines(Names.Descendants().Where(element => element.Name.LocalName == "GenericArgument").Select(NameOf)));

    /// <summary>Blazor passes on the result of a script with a generic class.</summary>
    [Fact]
    public void Values_that_scripts_return_are_named() => Assert.Equal(
        Lines(TypesOfCalls(nameof(IJSRuntime.InvokeAsync)).Where(type => type.IsValueType).Select(type => $"Microsoft.JSInterop.Infrastructure.TaskGenericsUtil+TcsResultSetter`1[[{type.FullName}, System.Private.CoreLib]]")),
        Lines(Names.Descendants().Where(element => element.Name.LocalName == "Type").Select(NameOf).Where(name => name.Contains("TcsResultSetter", StringComparison.Ordinal))));

    /// <summary>The first type argument of each call of a generic method in the dashboard.</summary>
    private static IEnumerable<Type> TypesOfCalls(string name) => typeof(DashboardServices).Assembly.GetTypes()
        .SelectMany(type => type.GetMethods(All))
        .SelectMany(CalledMethods.Of)
        .Where(called => called.Name == name && called.IsGenericMethod)
        .Select(called => called.GetGenericArguments()[0]);

    private static string NameOf(XElement element) => element.Attribute("Name")!.Value;

    private static string Lines(IEnumerable<string> names) => string.Join('\n', names.Distinct().Order(StringComparer.Ordinal));
}
