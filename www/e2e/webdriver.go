package e2e

import "strings"

// webdriver.go: mouse and keyboard in the terms of WebDriver, which drives Firefox and WebKit. Each function returns an
// input device with its actions.

func clickActions(at point) object {
	return object{"type": "pointer", "id": "mouse", "actions": []object{
		{"type": "pointerMove", "x": int(at.X), "y": int(at.Y)},
		{"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0},
	}}
}

// webDriverKeys replaces Tab, Enter and Escape by their codes in WebDriver.
var webDriverKeys = strings.NewReplacer("\t", "\uE004", "\r", "\uE007", "\x1b", "\uE00C")

func keyActions(keys string) object {
	var strokes []object
	for _, key := range strings.Split(webDriverKeys.Replace(keys), "") {
		strokes = append(strokes, object{"type": "keyDown", "value": key}, object{"type": "keyUp", "value": key})
	}
	return object{"type": "key", "id": "keys", "actions": strokes}
}

func controlActions(key string) object {
	const control = "\uE009"
	return object{"type": "key", "id": "keys", "actions": []object{
		{"type": "keyDown", "value": control}, {"type": "keyDown", "value": key},
		{"type": "keyUp", "value": key}, {"type": "keyUp", "value": control},
	}}
}
