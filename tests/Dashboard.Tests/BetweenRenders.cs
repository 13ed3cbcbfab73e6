using System.Runtime.CompilerServices;
using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;

namespace WebEtcd.Dashboard.Tests;

/// <summary>
/// Runs bUnit's queries and events on the renderer's dispatcher. Live pages render on other threads. During such a render, bUnit only
/// queues an event, and a query can cache the old markup. The compiler prefers these methods to bUnit's, because their namespace encloses all tests.
/// </summary>
internal static class BetweenRenders
{
    private static readonly ConditionalWeakTable<IElement, Origin> Origins = new();

    public static IElement Find<T>(this IRenderedComponent<T> component, string selector)
        where T : IComponent
    {
        IElement element = component.InvokeAsync(() => RenderedComponentExtensions.Find(component, selector)).GetAwaiter().GetResult();

        // bUnit finds this element again by itself after a render.
        Origins.AddOrUpdate(element, new Origin(work => component.InvokeAsync(work), () => element));
        return element;
    }

    public static IReadOnlyList<IElement> FindAll<T>(this IRenderedComponent<T> component, string selector)
        where T : IComponent
    {
        IReadOnlyList<IElement> Query() => RenderedComponentExtensions.FindAll(component, selector);

        IReadOnlyList<IElement> elements = component.InvokeAsync(() => Query()).GetAwaiter().GetResult();
        foreach (IElement element in elements)
        {
            Origins.AddOrUpdate(element, new Origin(work => component.InvokeAsync(work), () => Successor(element, elements, Query())));
        }

        return elements;
    }

    public static void Click(this IElement element) => Raise(element, current => EventHandlerDispatchExtensions.Click(current));

    public static void Click(this IElement element, MouseEventArgs click) =>
        Raise(element, current => EventHandlerDispatchExtensions.Click(current, click));

    public static void Change<T>(this IElement element, T value) => Raise(element, current => EventHandlerDispatchExtensions.Change(current, value));

    public static void Input<T>(this IElement element, T value) => Raise(element, current => EventHandlerDispatchExtensions.Input(current, value));

    public static void Submit(this IElement element) => Raise(element, current => EventHandlerDispatchExtensions.Submit(current));

    public static void Focus(this IElement element) => Raise(element, current => EventHandlerDispatchExtensions.Focus(current));

    public static void KeyDown(this IElement element, KeyboardEventArgs key) =>
        Raise(element, current => EventHandlerDispatchExtensions.KeyDown(current, key));

    // Returns when the handler has ended or waits for something.
    private static void Raise(IElement element, Action<IElement> raise)
    {
        if (!Origins.TryGetValue(element, out Origin? origin))
        {
            raise(element);
            return;
        }

        origin.DispatchAsync(() => raise(origin.FindAgain())).GetAwaiter().GetResult();
    }

    // A render can replace the handlers of an element. Its successor has the same text, and the same place among the elements with that text.
    private static IElement Successor(IElement element, IReadOnlyList<IElement> before, IReadOnlyList<IElement> now)
    {
        bool HasSameText(IElement other) => other.TextContent == element.TextContent;

        int place = before.TakeWhile(other => !ReferenceEquals(other, element)).Count(HasSameText);
        return now.Where(HasSameText).ElementAtOrDefault(place) ?? element;
    }

    private sealed record Origin(Func<Action, Task> DispatchAsync, Func<IElement> FindAgain);
}
